using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that a permission that is revoked while a lock is held is reported as a permission error.</summary>
[Tier.System]
public sealed class MissingPermissionTests : IAsyncLifetime
{
    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(5);

    // Commands that are needed for waiting, connecting, and inspecting locks, but not for a release or renewal.
    private static readonly string[] UnrelatedCommands = ["info", "subscribe", "unsubscribe", "scan", "zcount", "zrangebyscore"];

    private RestrictedRedis _redis = null!;

    public static TheoryData<string> Kinds => ["mutex", "reader", "writer", "semaphore", "election", "session"];

    public async ValueTask InitializeAsync()
    {
        _redis = await RestrictedRedis.StartAsync();
        await _redis.AllowOnlyAsync(DocumentedPermissions.SetUserRules);
    }

    public ValueTask DisposeAsync() => _redis.DisposeAsync();

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Release_hands_off_the_lock_or_reports_the_missing_permission(string kind)
    {
        await using var a = Providers.Open(_redis.Server);
        await using var b = Providers.Open(_redis.Server);
        await using var sessionOfA = await a.OpenSessionAsync(LongDuration).AsTask().WithTestTimeout();
        await using var sessionOfB = await b.OpenSessionAsync(LongDuration).AsTask().WithTestTimeout();
        foreach (var missing in GetRequiredCommands())
        {
            var name = $"without {missing}";
            var holder = await AcquireAsync(a, sessionOfA, kind, name).WithTestTimeout();
            var waiting = AcquireAsync(b, sessionOfB, kind == "reader" ? "writer" : kind, name);
            await Eventually.BecomesTrueAsync(
                async () => (await _redis.Administrator.SendAsync("EXISTS", $"locks:{{{name}}}:queue")).Number == 1, "the second caller waits");

            await _redis.Administrator.SendAsync("ACL", "SETUSER", "default", $"-{missing}");
            try
            {
                (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue(name);
            }
            catch (LockUnavailableException exception)
            {
                exception.Message.ShouldContain($"lacks a permission, +{missing} ");
            }

            await _redis.Administrator.SendAsync("ACL", "SETUSER", "default", $"+{missing}");
            try
            {
                await (await waiting.WithTestTimeout()).ReleaseAsync().WithTestTimeout();
            }
            catch (LockUnavailableException exception)
            {
                exception.Message.ShouldContain($"lacks a permission, +{missing} ");
            }
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Lease_whose_renewal_is_denied_expires_and_the_missing_permission_is_logged(string kind)
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var ttl = TimeSpan.FromSeconds(6);
        var options = new RedisLockOptions { ConnectionString = _redis.Server.ConnectionString, Ttl = ttl, OperationDeadline = TimeSpan.FromSeconds(30) };
        await using var locks = new RedisLockProvider(options, loggerFactory: log);
        await using var session = await locks.OpenSessionAsync(ttl).AsTask().WithTestTimeout();
        await using var lease = await AcquireAsync(locks, session, kind, "order:42").WithTestTimeout();

        await _redis.Administrator.SendAsync("ACL", "SETUSER", "default", "-mget");
        await Eventually.BecomesTrueAsync(() => log.Count("lacks a permission, +mget ") > 0, "the log reports the permission");
        await lease.Lost.WaitForCancellationAsync();

        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain(kind == "session" ? "its session is over" : "such as in a debugger");
    }

    // A rule such as "+get" allows a command, whereas "+@read" allows a category.
    private static IEnumerable<string> GetRequiredCommands() => DocumentedPermissions.SetUserRules
        .Where(rule => rule.StartsWith('+') && rule[1] != '@')
        .Select(rule => rule[1..])
        .Except(UnrelatedCommands);

    private static async Task<ILockLease> AcquireAsync(RedisLockProvider locks, ILockSession session, string kind, string name) => kind switch
    {
        "mutex" => await locks.Mutex(name).AcquireAsync(LongDuration),
        "reader" => await locks.ReadLock(name).AcquireAsync(LongDuration),
        "writer" => await locks.WriteLock(name).AcquireAsync(LongDuration),
        "semaphore" => await locks.Semaphore(name, 1).AcquireAsync(LongDuration),
        "session" => await session.Mutex(name).AcquireAsync(LongDuration),
        _ => await locks.Election(name).CampaignAsync("me"),
    };
}
