using Microsoft.Extensions.Logging;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.DetachedLeases;

/// <summary>Verifies that logs contain nothing that gives access to a detached lease.</summary>
[Tier.Redis]
public sealed class SecretTests
{
    [Theory]
    [MemberData(nameof(LockKindData.AllKinds), MemberType = typeof(LockKindData))]
    public async Task Logs_do_not_contain_the_handle_or_its_secret(string kind)
    {
        await using var server = await RedisServer.StartAsync();
        using var log = new RecordedLog(LogLevel.Trace);
        LeaseHandle handle;
        await using (var locks = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = server.ConnectionString, OperationDeadline = TestTimeouts.ServerCall }, loggerFactory: log))
        {
            var lease = await locks.CreateLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            handle = await lease.DetachAsync(TimeSpan.FromMinutes(5)).WithTestTimeout();
            await locks.UntilProbesCompleteAsync();
            await using (var held = await locks.Attach(handle).HoldAsync().WithTestTimeout())
            {
                // Force-release the lock, so that the loss is logged and the next renewal is rejected.
                await locks.Administration.ForceReleaseAsync("document:42").WithTestTimeout();
                await held.Lost.WaitForCancellationAsync();
            }

            var failure = await Should.ThrowAsync<LockLostException>(() => locks.Attach(handle).HoldAsync().AsTask()).WithTestTimeout();
            log.LogError(failure, "An application logs handle {Handle} and the exception", handle);
        }

        log.Lines.ShouldNotBeEmpty();
        foreach (var secret in LeaseHandleFormat.Read(handle).Select(grant => grant.Secret.ToArray()))
        {
            foreach (var text in (string[])[handle.Value, Convert.ToHexStringLower(secret), Convert.ToBase64String(secret).TrimEnd('=')])
                log.Lines.ShouldAllBe(line => !line.Contains(text, StringComparison.OrdinalIgnoreCase));
        }
    }
}
