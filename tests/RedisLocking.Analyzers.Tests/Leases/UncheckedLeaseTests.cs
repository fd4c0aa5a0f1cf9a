using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Leases;

[Tier.System, CpuIntensive]
public sealed class UncheckedLeaseTests
{
    [Theory]
    [InlineData("await using var lease = await {|RL0004:one.TryAcquireAsync(ct)|}; await DoAsync();")]
    [InlineData("await using var lease = await {|RL0004:one.TryAcquireAsync(wait, ct)|}.ConfigureAwait(false); await DoAsync();")]
    [InlineData("await using (await {|RL0004:one.TryAcquireAsync(ct)|}) await DoAsync();")]
    [InlineData("await using (var lease = await {|RL0004:one.TryAcquireAsync(ct)|}) await DoAsync();")]
    [InlineData("var lease = await {|RL0004:one.TryAcquireAsync(ct)|}; await using (lease) await DoAsync();")]
    public async Task Work_that_runs_without_a_null_check_of_the_lease_is_reported(string statements)
    {
        (await Verify.DiagnosticsAsync(Method.With(statements))).ShouldHaveSingleItem().ShouldContain("runs without the lock");
        await Verify.DiagnosticsAsync(Method.With(statements), nullable: false);
    }

    [Theory]
    [InlineData("await using var lease = await {|RL0004:one.TryAcquireAsync(ct)|}; lease.ThrowIfLost();")]
    [InlineData("await using var lease = await {|RL0004:one.TryAcquireAsync(ct)|}; await DoAsync(lease.FencingToken);")]
    [InlineData("var lease = await {|RL0004:one.TryAcquireAsync(ct)|}; await lease.ReleaseAsync();")]
    [InlineData("await (await {|RL0004:one.TryAcquireAsync(ct)|}).DisposeAsync();")]
    public async Task Lease_dereference_is_reported_only_if_nullable_warnings_are_disabled(string statements)
    {
        (await Verify.DiagnosticsAsync(Method.With(statements), nullable: false)).ShouldHaveSingleItem().ShouldContain("NullReferenceException");

        // With nullable warnings, only the compiler reports the problem, as CS8602.
        await Verify.DiagnosticsAsync(Method.With(RemoveMarkup(statements)));
    }

    [Theory]
    [InlineData("await using var lease = await one.TryAcquireAsync(ct); if (lease is null) return; await DoAsync(lease.FencingToken);")]
    [InlineData("await using var lease = await one.TryAcquireAsync(ct); if (lease == null) return; lease.ThrowIfLost();")]
    [InlineData("await using var lease = await one.TryAcquireAsync(ct); if (lease is not null) await DoAsync();")]
    [InlineData("await using var lease = await one.TryAcquireAsync(ct); if (lease is { FencingToken: var token }) await DoAsync(token);")]
    [InlineData("await using var lease = await one.TryAcquireAsync(ct); await DoAsync(lease?.FencingToken);")]
    [InlineData("await using var lease = await one.TryAcquireAsync(ct) ?? throw new TimeoutException(); await DoAsync();")]
    [InlineData("await using var lease = await one.TryAcquireAsync(ct); ArgumentNullException.ThrowIfNull(lease); lease.ThrowIfLost();")]
    [InlineData("await using var lease = await one.TryAcquireAsync(ct); await DoAsync(lease);")]
    [InlineData("await using var lease = await one.TryAcquireAsync(ct); Func<bool> held = () => lease != null; await DoAsync(held);")]
    [InlineData("await using var lease = await one.TryAcquireAsync(ct); switch (lease) { case null: return; default: await DoAsync(); break; }")]
    [InlineData("await using var lease = await one.AcquireAsync(wait, ct); await DoAsync();")]
    [InlineData("if (await one.TryAcquireAsync(ct) is { } lease) await using (lease) await DoAsync();")]
    public async Task Lease_that_is_checked_for_null_or_passed_on_is_not_reported(string statements)
    {
        await Verify.DiagnosticsAsync(Method.With(statements));
        await Verify.DiagnosticsAsync(Method.With(statements), nullable: false);
    }

    [Fact]
    public Task Lease_with_the_null_forgiving_operator_is_not_reported() =>
        Verify.DiagnosticsAsync(Method.With("await using var lease = await one.TryAcquireAsync(ct); lease!.ThrowIfLost();"));

    [Theory]
    [InlineData("await using var lease = await {|RL0004:one.TryAcquireAsync(wait, ct)|};", "await using var lease = await one.AcquireAsync(wait, ct);")]
    [InlineData("await using var lease = await {|RL0004:one.TryAcquireAsync(ct)|};", "await using var lease = await one.AcquireAsync(TimeSpan.Zero, ct);")]
    [InlineData("await using var lease = await {|RL0004:one.TryAcquireAsync()|};", "await using var lease = await one.AcquireAsync(TimeSpan.Zero);")]
    public Task Code_fix_replaces_TryAcquireAsync_with_AcquireAsync(string statements, string expected) =>
        Verify.CodeFixAsync(Method.With(statements), Method.With(expected));

    private static string RemoveMarkup(string statements) => MarkedCode.Read(statements).Text;
}
