using Xunit;

namespace RedisLocking.TestSupport;

/// <summary>
/// Starts a dedicated Redis server for each test, so that the test can pause or reconfigure it, or count its commands.
/// Tests that only need some keys share a <see cref="RedisServerFixture"/> instead.
/// </summary>
public abstract class DedicatedRedisTestBase : IAsyncLifetime
{
    private readonly Stack<IAsyncDisposable> _resources = [];

    /// <summary>Gets the server of the current test.</summary>
    protected RedisServer Server { get; private set; } = null!;

    /// <summary>Starts the server. An override calls this method first.</summary>
    public virtual async ValueTask InitializeAsync() => Server = DisposeAfterTest(await RedisServer.StartAsync());

    /// <summary>Disposes the registered resources in reverse order, which stops the server last.</summary>
    public virtual async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        while (_resources.TryPop(out var resource))
            await resource.DisposeAsync();
    }

    /// <summary>Registers a resource to be disposed after the test, and returns it.</summary>
    protected T DisposeAfterTest<T>(T resource)
        where T : IAsyncDisposable
    {
        _resources.Push(resource);
        return resource;
    }
}
