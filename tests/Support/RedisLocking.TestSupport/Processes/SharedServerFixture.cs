namespace RedisLocking.TestSupport;

/// <summary>A server that tests share, as an assembly fixture or a class fixture. It starts when the first test uses it.</summary>
public abstract class SharedServerFixture<TServer>(Func<Task<TServer>> start) : IAsyncDisposable
    where TServer : IAsyncDisposable
{
    private readonly Lazy<Task<TServer>> _started = new(() => Task.Run(start));

    /// <summary>The server.</summary>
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
            await (await _started.Value).DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>Throws if the test may not use the server. Only the first test starts it, and each must be checked.</summary>
    protected virtual void CheckRunningTest() => RunningTest.Needs(TestTier.System, "uses a database server");
}
