using RedisLocking.TestSupport;

namespace RedisLocking.Vendors.Tests;

public abstract partial class FeatureChecks
{
    private static readonly LockName[] Devices = [.. Enumerable.Range(0, 8).Select(number => new LockName($"device:{number}"))];

    [Fact]
    public async Task Session_holds_its_locks_until_it_is_closed()
    {
        var locks = OpenLocks();
        var others = OpenLocks();
        var session = await locks.OpenSessionAsync();
        var leases = await Task.WhenAll(Devices.Select(device => session.Mutex(device).AcquireAsync(TimeSpan.Zero).AsTask()));

        foreach (var device in Devices)
            (await others.Mutex(device).TryAcquireAsync()).ShouldBeNull();
        (await session.CloseAsync()).ShouldBeTrue();

        foreach (var lease in leases)
            (await others.Mutex(lease.Name).AcquireAsync(TimeSpan.Zero)).FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Locks_of_a_crashed_session_become_available()
    {
        var client = await OpenClientAsync();
        var crashing = DisposeAfterTest(new RedisLockProvider(client, new RedisLockOptions { KeyPrefix = _prefix, OperationDeadline = LongDeadline }));
        await (await crashing.AllOf(Devices).AcquireAsync(TimeSpan.Zero)).ReleaseAsync();
        var session = await crashing.OpenSessionAsync(TimeSpan.FromSeconds(3));
        var leases = await Task.WhenAll(Devices.Select(device => session.Mutex(device).AcquireAsync(TimeSpan.Zero).AsTask()));

        // Without its client, the provider can neither renew nor release.
        await client.CloseAsync(allowCommandsToComplete: false);

        var others = OpenLocks();
        foreach (var lease in leases)
            (await others.Mutex(lease.Name).AcquireAsync(LongDeadline)).FencingToken.ShouldBeGreaterThan(lease.FencingToken);
        await session.Lost.WaitForCancellationAsync();
    }
}
