namespace RedisLocking.Cli.Tests.Driving;

/// <summary>One lock service for the tests of a class.</summary>
public sealed class LockServerFixture : IAsyncLifetime
{
    internal LockServer Server { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Server = await LockServer.StartAsync();

    public ValueTask DisposeAsync() => Server.DisposeAsync();
}
