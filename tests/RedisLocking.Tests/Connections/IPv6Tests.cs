using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests a Redis server with an IPv6 address, as in some Kubernetes clusters.</summary>
[Tier.System] // A container with a mapped port has no IPv6.
public sealed class IPv6Tests
{
    [Fact]
    public async Task A_lock_passes_from_one_process_to_the_next()
    {
        await using var server = await RedisServer.StartAsync(new RedisServerOptions { ExtraArguments = ["--bind", "127.0.0.1", "::1"] });
        await using var first = Open(server.Port);
        await using var second = Open(server.Port);
        var holder = await first.Mutex("order:42").AcquireAsync(TimeSpan.FromSeconds(30)).WithPatience();
        (await second.Mutex("order:42").TryAcquireAsync().WithPatience()).ShouldBeNull();

        var waiting = second.Mutex("order:42").AcquireAsync(TimeSpan.FromSeconds(30)).AsTask();
        (await holder.ReleaseAsync().WithPatience()).ShouldBeTrue();

        await using var next = await waiting.WithPatience();
        next.FencingToken.ShouldBeGreaterThan(holder.FencingToken);
    }

    private static RedisLockProvider Open(int port) => Providers.Open($"[::1]:{port}", options => options.OperationDeadline = Patience.ForCall);
}
