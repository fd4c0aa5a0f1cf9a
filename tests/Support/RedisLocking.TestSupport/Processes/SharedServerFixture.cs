namespace RedisLocking.TestSupport;

/// <summary>Provides a shared server as an assembly fixture or a class fixture. The server starts on first use.</summary>
public abstract class SharedServerFixture<TServer>(Func<Task<TServer>> start) : IAsyncDisposable
    where TServer : IAsyncDisposable
{
    private readonly Lazy<Task<TServer>> _started = new(() => Task.Run(start));

    /// <summary>Gets the server, and starts it if necessary.</summary>
    public TServer Server
    {
        get
        {
            CheckRunningTest();
            return _started.Value.GetAwaiter().GetResult();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_started is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
        {
            var server = await _started.Value;
            await server.DisposeAsync();
        }

        GC.SuppressFinalize(this);
    }

    /// <summary>Throws if the current test isn't allowed to use the server. Called on every access, because only the first test starts the server.</summary>
    protected virtual void CheckRunningTest() => RunningTest.RequireTier(TestTier.System, "uses a database server");
}
