using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests a Redis server with an IPv6 address, as in some Kubernetes clusters.</summary>
[Tier.System] // A container with a mapped port has no IPv6.
public sealed class IPv6Tests
{
    [Fact]
    public async Task Lock_is_handed_off_between_providers_over_IPv6()
    {
        await using var server = await RedisServer.StartAsync(new RedisServerOptions { ExtraArguments = ["--bind", "127.0.0.1", "::1"] });
        await using var first = Open(server.Port);
        await using var second = Open(server.Port);
        var holder = await first.Mutex("order:42").AcquireAsync(TimeSpan.FromSeconds(30)).WithTestTimeout();
        (await second.Mutex("order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();

        var waiting = second.Mutex("order:42").AcquireAsync(TimeSpan.FromSeconds(30)).AsTask();
        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var next = await waiting.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(holder.FencingToken);
    }

    private static RedisLockProvider Open(int port) => Providers.Open($"[::1]:{port}", options => options.OperationDeadline = TestTimeouts.ServerCall);
}
