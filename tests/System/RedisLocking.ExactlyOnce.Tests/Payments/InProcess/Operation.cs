using Payments.Charging;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests.Payments.InProcess;

internal enum Checkpoint
{
    BeforeDatabaseCall,
    BeforeProviderCall,
    AfterProviderCall,
}

/// <summary>Runs a request or a job, and stops it at a checkpoint until the test lets it continue or fail.</summary>
internal sealed class Operation
{
    private static readonly AsyncLocal<Operation?> Current = new();

    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Checkpoint _checkpoint;
    private int _visitsToSkip;
    private bool _hasCrashed;
    private Task _work = Task.CompletedTask;

    private Operation(Checkpoint checkpoint, int visitsToSkip)
    {
        _checkpoint = checkpoint;
        _visitsToSkip = visitsToSkip;
    }

    public bool HasStopped => _stopped.Task.IsCompleted;

    /// <summary>Returns when the work has stopped at the checkpoint, or has completed without stopping.</summary>
    public static async Task<Operation> StartAsync(Func<Task> work, Checkpoint checkpoint, int visitsToSkip = 0)
    {
        var operation = new Operation(checkpoint, visitsToSkip);
        Current.Value = operation;
        operation._work = work();
        await Task.WhenAny(operation._work, operation._stopped.Task).Unwrap().WithTestTimeout();
        return operation;
    }

    public static Task VisitAsync(Checkpoint checkpoint) => Current.Value?.VisitCoreAsync(checkpoint) ?? Task.CompletedTask;

    public Task ResumeAsync()
    {
        _resumed.SetResult();
        return _work.WithTestTimeout();
    }

    /// <summary>Loses the request to the provider or its response, depending on the checkpoint.</summary>
    public Task TimeOutAsync()
    {
        _resumed.SetException(new ProviderException("The request timed out."));
        return _work.WithTestTimeout();
    }

    /// <summary>Fails this call and all later ones, so the work has no further effect.</summary>
    public async Task CrashAsync()
    {
        _hasCrashed = true;
        try
        {
            await ResumeAsync();
        }
        catch (CrashException)
        {
            // A job has no middleware that handles the exception.
        }
    }

    private async Task VisitCoreAsync(Checkpoint checkpoint)
    {
        if (checkpoint == _checkpoint && Interlocked.Decrement(ref _visitsToSkip) == -1)
        {
            _stopped.SetResult();
            await _resumed.Task;
        }

        if (_hasCrashed)
            throw new CrashException();
    }

    internal sealed class CrashException : Exception;
}
