using RedisLocking.Core.Requests.Messages;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Leases;

/// <summary>Tests message handlers, including MediatR request handlers, with <see cref="LockPolicy.ReleaseInBackground"/>.</summary>
[Tier.Redis]
public sealed class BackgroundMessageTests(RedisServerFixture redis)
{
    private readonly string _prefix = Providers.NewPrefix();

    private string Key => $"{_prefix}:{{order:42}}";

    [Fact]
    [Tier.System]
    public async Task Message_handling_completes_before_Redis_receives_the_release()
    {
        await using var peer = await Peer.OpenAsync(redis.Server, _prefix, time: new ManualTime());

        await RunAsync(peer.Locks, WhenLost.Signal, () => Task.Run(peer.Network.HoldRequests)).WithTestTimeout();

        (await redis.Server.GetKeysAsync(_prefix)).ShouldContain(Key);
        peer.Network.PassRequests();
    }

    [Fact]
    public async Task Abort_policy_still_waits_for_the_reply_to_the_release()
    {
        await using var locks = Providers.Open(redis.Server, options => options.KeyPrefix = _prefix);

        await Should.ThrowAsync<LockLostException>(() => RunAsync(locks, WhenLost.Abort, () => redis.Server.CliAsync("DEL", Key)).WithTestTimeout());
    }

    private static Task<bool> RunAsync(ILockProvider locks, WhenLost whenLost, Func<Task> work)
    {
        var policies = new LockPolicies { Default = new LockPolicy { ReleaseInBackground = true, WhenLost = whenLost } };
        var messageLocks = MessageTypeLocks.Find(typeof(PayOrder), locks, policies, logger: null, loggerFactory: null)!;
        return messageLocks.CreateRunningMessage(new PayOrder(42), scope: null, CancellationToken.None).HandleAsync(
            async _ =>
            {
                await work();
                return true;
            },
            onConflict: null);
    }

    [Locked("order:{Id}")]
    private sealed record PayOrder(int Id);
}
