namespace RedisLocking.Hosting.Tests;

/// <summary>An elected service that records its runs, and whose work the test controls.</summary>
internal sealed class BillingRun : ILeaderElectedService
{
    private int _runs;

    public int Runs => Volatile.Read(ref _runs);

    public bool IsRunning { get; private set; }

    public ILeadership? Leadership { get; private set; }

    /// <summary>Gets or sets the work of the service. By default, it waits for its cancellation.</summary>
    public Func<CancellationToken, Task> Work { get; set; } = cancellationToken => Task.Delay(Timeout.Infinite, cancellationToken);

    public async Task ExecuteAsync(ILeadership leadership, CancellationToken cancellationToken)
    {
        Leadership = leadership;
        IsRunning = true;
        Interlocked.Increment(ref _runs);
        try
        {
            await Work(cancellationToken);
        }
        finally
        {
            IsRunning = false;
        }
    }
}
