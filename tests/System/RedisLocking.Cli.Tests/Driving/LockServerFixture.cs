namespace RedisLocking.Cli.Tests.Driving;

/// <summary>Provides one lock service for all tests in a class.</summary>
public sealed class LockServerFixture : IAsyncLifetime
{
    internal LockServer Server { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Server = await LockServer.StartAsync();

    public ValueTask DisposeAsync() => Server.DisposeAsync();
}
