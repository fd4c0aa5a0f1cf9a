using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Leases;

[Tier.System, CpuIntensive]
public sealed class UnreleasedLeaseTests
{
    [Theory]
    [InlineData("await {|RL0003:one.AcquireAsync(wait, ct)|};")]
    [InlineData("await {|RL0003:one.AcquireAsync(wait, ct)|}.ConfigureAwait(false);")]
    [InlineData("_ = await {|RL0003:one.TryAcquireAsync(ct)|};")]
    [InlineData("_ = {|RL0003:one.AcquireAsync(wait, ct)|}.AsTask();")]
    [InlineData("{|RL0003:one.AcquireAsync(wait)|}.AsTask().GetAwaiter().GetResult(); await DoAsync();")]
    [InlineData("Func<Task> take = async () => await {|RL0003:one.AcquireAsync(wait, ct)|}; await take();")]
    [InlineData("var token = (await {|RL0003:one.AcquireAsync(wait, ct)|}).FencingToken; await DoAsync(token);")]
    [InlineData("if (await {|RL0003:one.TryAcquireAsync(ct)|} is not null) await DoAsync();")]
    [InlineData("var lease = await {|RL0003:one.AcquireAsync(wait, ct)|}; await DoAsync();")]
    [InlineData("ILockLease? lease; lease = await {|RL0003:one.TryAcquireAsync(ct)|}; await DoAsync();")]
    [InlineData("var lease = await {|RL0003:one.TryAcquireAsync(ct)|}; if (lease is null) return; await DoAsync();")]
    [InlineData("var lease = await {|RL0003:one.TryAcquireAsync(ct)|}; if (lease is not { }) return; await DoAsync(lease.FencingToken);")]
    [InlineData("var lease = await {|RL0003:one.AcquireAsync(wait, ct)|}; lease.ThrowIfLost(); await DoAsync(lease.Lost);")]
    public Task Lease_that_cannot_be_released_is_reported(string statements) => Verify.DiagnosticsAsync(Method.With(statements));

    [Theory]
    [InlineData("await using var lease = await one.AcquireAsync(wait, ct); await DoAsync();")]
    [InlineData("await using (await one.AcquireAsync(wait, ct)) await DoAsync();")]
    [InlineData("await using (var lease = await one.AcquireAsync(wait, ct)) await DoAsync();")]
    [InlineData("var lease = await one.AcquireAsync(wait, ct); await using (lease) await DoAsync();")]
    [InlineData("var lease = await one.AcquireAsync(wait, ct); await using (lease.ConfigureAwait(false)) await DoAsync();")]
    [InlineData("var lease = await one.AcquireAsync(wait, ct); await using var held = lease.ConfigureAwait(false); await DoAsync();")]
    [InlineData("var lease = await one.AcquireAsync(wait, ct); try { await DoAsync(); } finally { await lease.DisposeAsync(); }")]
    [InlineData("var lease = await one.AcquireAsync(wait, ct); await DoAsync(); if (await lease.ReleaseAsync()) return;")]
    [InlineData("var lease = await one.TryAcquireAsync(ct); if (lease is { } held) await held.DisposeAsync();")]
    [InlineData("var lease = await one.TryAcquireAsync(ct); await (lease?.DisposeAsync() ?? default);")]
    [InlineData("if (await one.TryAcquireAsync(ct) is not { } lease) return; await using (lease) await DoAsync();")]
    [InlineData("var lease = await one.AcquireAsync(wait, ct); await DoAsync(lease);")]
    [InlineData("await DoAsync(await one.AcquireAsync(wait, ct));")]
    [InlineData("var lease = await one.AcquireAsync(wait, ct); Func<ValueTask> end = () => lease.DisposeAsync(); await end();")]
    [InlineData("var leases = new List<ILockLease>(); leases.Add(await one.AcquireAsync(wait, ct)); await DoAsync(leases);")]
    [InlineData("var lease = await one.AcquireAsync(wait, ct); ILockLease[] all = [lease]; await DoAsync(all);")]
    [InlineData("var asked = one.AcquireAsync(wait, ct); await using var lease = await asked;")]
    [InlineData("Func<ValueTask<ILockLease>> take = () => one.AcquireAsync(wait, ct); await DoAsync(take);")]
    [InlineData("await one.RunAsync((lease, stop) => DoAsync(lease.FencingToken), ct);")]
    [InlineData("await (await one.AcquireAsync(wait, ct)).ReleaseAsync();")]
    public Task Lease_that_is_released_or_passed_on_is_not_reported(string statements) => Verify.DiagnosticsAsync(Method.With(statements));

    [Theory]
    [InlineData("await session.Mutex(\"a\").AcquireAsync(TimeSpan.Zero);")]
    [InlineData("var lease = await session.Mutex(\"a\").TryAcquireAsync(); if (lease is null) return;")]
    [InlineData("var one = session.Mutex(\"a\"); await one.AcquireAsync(TimeSpan.Zero);")]
    [InlineData("await session.AllOf(session.Mutex(\"a\"), session.Mutex(\"b\")).AcquireAsync(TimeSpan.Zero);")]
    [InlineData("var both = session.AllOf(session.Mutex(\"a\"), session.Mutex(\"b\")); if (await both.TryAcquireAsync() is null) return;")]
    [InlineData("await {|RL0003:provider.AllOf(provider.Mutex(\"a\"), provider.Mutex(\"b\")).AcquireAsync(TimeSpan.Zero)|};")]
    [InlineData("var one = provider.Mutex(\"a\"); await {|RL0003:one.AcquireAsync(TimeSpan.Zero)|};")]
    [InlineData("var one = session.Mutex(\"a\"); one = provider.Mutex(\"a\"); await {|RL0003:one.AcquireAsync(TimeSpan.Zero)|};")]
    public Task Unreleased_session_lease_is_not_reported(string statements) => Verify.DiagnosticsAsync(
        $$"""
        public static class Work
        {
            public static async Task RunAsync(ILockProvider provider)
            {
                await using var session = await provider.OpenSessionAsync(TimeSpan.FromSeconds(10));
                {{statements}}
            }
        }
        """);

    [Fact]
    public Task Lease_that_is_stored_in_a_field_or_returned_is_not_reported() => Verify.DiagnosticsAsync(
        """
        public sealed class Owner(IDistributedLock one)
        {
            private ILockLease? _lease;

            public async Task StartAsync() => _lease = await one.AcquireAsync(TimeSpan.Zero);

            public async Task<ILockLease> TakeAsync() => await one.AcquireAsync(TimeSpan.Zero);

            public async Task<ILockLease?> TryTakeAsync()
            {
                var lease = await one.TryAcquireAsync();
                return lease;
            }

            public ValueTask EndAsync() => _lease?.DisposeAsync() ?? default;
        }
        """);

    [Fact]
    public Task AcquireAsync_of_an_unrelated_type_is_not_reported() => Verify.DiagnosticsAsync(
        """
        public sealed class Gate
        {
            public ValueTask<string> AcquireAsync(TimeSpan wait) => new("in");

            public async Task RunAsync() => await AcquireAsync(TimeSpan.Zero);
        }
        """);

    [Fact]
    public Task Discarded_lease_of_a_custom_lock_implementation_is_reported() => Verify.DiagnosticsAsync(
        """
        public abstract class Own : IDistributedLock
        {
            public abstract LockName Name { get; }
            public abstract ValueTask<ILockLease?> TryAcquireAsync(TimeSpan wait, CancellationToken ct = default);
            public abstract ValueTask<ILockLease> AcquireAsync(TimeSpan wait, CancellationToken ct = default);
            public static async Task RunAsync(Own own) => await {|RL0003:own.AcquireAsync(TimeSpan.Zero)|};
        }
        """);

    [Theory]
    [InlineData("await {|RL0003:one.AcquireAsync(wait, ct)|};", "await using var lease = await one.AcquireAsync(wait, ct);")]
    [InlineData(
        "_ = await {|RL0003:one.AcquireAsync(wait, ct)|}.ConfigureAwait(false);   // mine",
        "await using var lease = await one.AcquireAsync(wait, ct).ConfigureAwait(false);   // mine")]
    [InlineData("var mine = await {|RL0003:one.AcquireAsync(wait, ct)|};", "await using var mine = await one.AcquireAsync(wait, ct);")]
    [InlineData(
        "// why\nILockLease mine = await {|RL0003:one.AcquireAsync(wait, ct)|};",
        "// why\nawait using ILockLease mine = await one.AcquireAsync(wait, ct);")]
    [InlineData(
        "var lease = 1;\nawait {|RL0003:one.AcquireAsync(wait, ct)|};\nawait DoAsync(lease);",
        "var lease = 1;\nawait using var lease2 = await one.AcquireAsync(wait, ct);\nawait DoAsync(lease);")]
    [InlineData(
        "await {|RL0003:one.AcquireAsync(wait, ct)|};\nforeach (var lease in new[] { 1 }) await DoAsync(lease);",
        "await using var lease2 = await one.AcquireAsync(wait, ct);\nforeach (var lease in new[] { 1 }) await DoAsync(lease);")]
    public Task Code_fix_declares_the_lease_with_await_using(string statements, string expected) =>
        Verify.CodeFixAsync(Method.With(statements), Method.With(expected));

    [Fact]
    public Task Fix_all_gives_each_discarded_lease_a_different_name() => Verify.FixAllAsync(
        Method.With("await one.AcquireAsync(wait, ct);\nawait one.AcquireAsync(wait, ct);"),
        Method.With("await using var lease = await one.AcquireAsync(wait, ct);\nawait using var lease2 = await one.AcquireAsync(wait, ct);"));

    [Theory]
    [InlineData("if (wait > TimeSpan.Zero) await {|RL0003:one.AcquireAsync(wait, ct)|};")]
    [InlineData("_ = {|RL0003:one.AcquireAsync(wait, ct)|}.AsTask();")]
    [InlineData("var token = (await {|RL0003:one.AcquireAsync(wait, ct)|}).FencingToken; await DoAsync(token);")]
    public Task No_code_fix_is_offered_where_a_using_declaration_is_not_possible(string statements) => Verify.NoCodeFixAsync(Method.With(statements));
}
