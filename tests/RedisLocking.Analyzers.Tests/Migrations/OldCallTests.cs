using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Migrations;

[Tier.System, CpuIntensive]
public sealed class OldCallTests
{
    [Theory]
    [InlineData(
        "await using (await {|RL0008:old.AcquireLockAsync(\"a\")|}) Work();",
        "await using (await locks.Mutex(\"a\").AcquireAsync(Timeout.InfiniteTimeSpan)) Work();")]
    [InlineData(
        "await using (await {|RL0008:old.AcquireLockAsync(\"a\", wait, ct)|}) Work();",
        "await using (await locks.Mutex(\"a\").AcquireAsync(wait, ct)) Work();")]
    [InlineData(
        "await using (await {|RL0008:old.CreateLock(\"a\" + 1).AcquireAsync(cancellationToken: ct)|}) Work();",
        "await using (await locks.Mutex(\"a\" + 1).AcquireAsync(Timeout.InfiniteTimeSpan, ct)) Work();")]
    [InlineData(
        "await using (await {|RL0008:readers.AcquireReadLockAsync(\"a\", wait)|}.ConfigureAwait(false)) Work();",
        "await using (await locks.ReadLock(\"a\").AcquireAsync(wait).ConfigureAwait(false)) Work();")]
    [InlineData(
        "await using (await {|RL0008:readers.CreateReaderWriterLock(\"a\").AcquireWriteLockAsync(wait)|}) Work();",
        "await using (await locks.WriteLock(\"a\").AcquireAsync(wait)) Work();")]
    [InlineData(
        "await using (await {|RL0008:places.CreateSemaphore(\"a\", 5).AcquireAsync(wait)|}) Work();",
        "await using (await locks.Semaphore(\"a\", 5).AcquireAsync(wait)) Work();")]
    [InlineData(
        "await using var handle = await {|RL0008:old.TryAcquireLockAsync(\"a\", wait)|}; if (handle != null) Work(handle.HandleLostToken);",
        "await using var handle = await locks.Mutex(\"a\").TryAcquireAsync(wait); if (handle != null) Work(handle.Lost);")]
    [InlineData(
        "await using var redLock = await {|RL0008:factory.CreateLockAsync(\"a\", expiry)|}; if (redLock.IsAcquired) Work();",
        "await using var redLock = await locks.Mutex(\"a\", new LeaseOptions { Ttl = expiry }).TryAcquireAsync(); if (redLock is not null) Work();")]
    [InlineData(
        "await using var redLock = await {|RL0008:factory.CreateLockAsync(\"a\", expiry, wait, retry, ct)|}; if (!redLock.IsAcquired) return; Work();",
        "await using var redLock = await locks.Mutex(\"a\", new LeaseOptions { Ttl = expiry }).TryAcquireAsync(wait, ct); "
        + "if (redLock is null) return; Work();")]
    public Task Code_fix_replaces_an_old_library_call_with_its_equivalent(string statements, string expected) =>
        Verify.CodeFixAsync(CreateSource(statements), CreateSource(expected));

    [Theory]
    [InlineData("Medallion.Threading.IDistributedSynchronizationHandle handle = await old.AcquireLockAsync(\"a\"); await handle.DisposeAsync();")]
    [InlineData("using var handle = await old.AcquireLockAsync(\"a\");")]
    [InlineData("var handle = await old.AcquireLockAsync(\"a\"); Keep(handle);")]
    [InlineData("await using var redLock = await factory.CreateLockAsync(\"a\", expiry); Keep(redLock.Status);")]
    [InlineData("TimeSpan? maybe = null; await using (await old.AcquireLockAsync(\"a\", maybe)) Work();")]
    [InlineData("await using (await old.AcquireAllLocksAsync([\"a\", \"b\"])) Work();")]
    [InlineData("var one = old.CreateLock(\"a\"); await using (await one.AcquireAsync()) Work();")]
    [InlineData("ILockProvider others = locks; await using (await old.AcquireLockAsync(\"a\")) Work(); Keep(others);")]
    [InlineData("using (old.AcquireLock(\"a\")) Work();")]
    public Task Old_library_call_without_a_simple_equivalent_is_not_reported(string statements) => Verify.DiagnosticsAsync(CreateSource(statements));

    [Fact]
    public Task Old_library_call_in_a_static_method_is_not_reported_if_the_provider_is_an_instance_field() =>
        Verify.DiagnosticsAsync(
            """
            using Medallion.Threading;

            public sealed class Shop
            {
                private readonly ILockProvider _locks = new InMemoryLockProvider();

                public object Kept => _locks;

                public static async Task PayAsync(IDistributedLockProvider old)
                {
                    await using (await old.AcquireLockAsync("a"))
                        await Task.Yield();
                }
            }
            """);

    [Fact]
    public Task Code_fix_uses_the_provider_field_in_an_instance_method() =>
        Verify.CodeFixAsync(CreateShopClass("{|RL0008:old.AcquireLockAsync(\"a\", wait)|}"), CreateShopClass("_locks.Mutex(\"a\").AcquireAsync(wait)"));

    private static string CreateShopClass(string acquire) =>
        $$"""
        using Medallion.Threading;

        public sealed class Shop
        {
            private readonly ILockProvider _locks = new InMemoryLockProvider();

            public async Task PayAsync(IDistributedLockProvider old, TimeSpan wait)
            {
                await using (await {{acquire}})
                    await Task.Yield();
            }
        }

        """;

    private static string CreateSource(string statements) =>
        $$"""
        using Medallion.Threading;
        using RedLockNet;

        public static class Shop
        {
            public static async Task RunAsync(
                ILockProvider locks, IDistributedLockProvider old, IDistributedReaderWriterLockProvider readers, IDistributedSemaphoreProvider places,
                IDistributedLockFactory factory, TimeSpan expiry, TimeSpan wait, TimeSpan retry, CancellationToken ct)
            {
                {{statements}}
                await Task.Yield();
            }

            private static void Work(CancellationToken lost = default) => lost.ThrowIfCancellationRequested();

            private static void Keep(object one) => Console.WriteLine(one);
        }

        """;
}
