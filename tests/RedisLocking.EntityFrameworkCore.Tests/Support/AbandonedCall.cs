using MediatR;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Support;

/// <summary>Controls a handler that waits for a slow call, after its behavior has stopped waiting for it.</summary>
internal sealed class AbandonedCall
{
    private readonly TaskCompletionSource _slowCall = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<ExecutionContext> _flowOfHandler = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LockLeaseAccessor _leaseAccessor = new();
    private Task _handler = Task.CompletedTask;

    public bool IsCompleted => _slowCall.Task.IsCompleted;

    /// <summary>Sends a request whose handler performs the work and then waits. Returns when <c>Send</c> has completed without the handler.</summary>
    /// <param name="scope">The sender's services.</param>
    /// <param name="name">The name of the lock.</param>
    /// <param name="timesOut">Whether the behavior throws a <see cref="TimeoutException"/>, which is caught, instead of returning a result.</param>
    /// <param name="work">What the handler does before the slow call.</param>
    public static async Task<AbandonedCall> StartAsync(IServiceProvider scope, string name, bool timesOut, Func<Task> work)
    {
        var call = new AbandonedCall();
        var request = new ScriptedRequest(name, () => call.HandleAsync(work)) { Behave = next => call.StopWaitingAsync(next, timesOut) };
        try
        {
            await scope.GetRequiredService<ISender>().Send(request);
        }
        catch (TimeoutException) when (timesOut)
        {
            // The sender continues.
        }

        return call;
    }

    /// <summary>Performs more work in the handler's async flow, as the handler would between two slow calls.</summary>
    public async Task ResumeAsync(Func<Task> work)
    {
        var task = Task.CompletedTask;
        ExecutionContext.Run(await _flowOfHandler.Task, _ => task = work(), state: null);
        await task;
    }

    /// <summary>Lets the handler return, and waits until its request starts to complete. The lock might be released only afterward.</summary>
    public async Task CompleteAsync()
    {
        _slowCall.TrySetResult();
        await _handler.WithTestTimeout();
        await ResumeAsync(() => Eventually.BecomesTrueAsync(() => _leaseAccessor.Lease is null, "the request completes"));
    }

    private async Task HandleAsync(Func<Task> work)
    {
        await work();
        _flowOfHandler.SetResult(ExecutionContext.Capture()!);
        await _slowCall.Task;
    }

    private async Task StopWaitingAsync(Func<Task> next, bool timesOut)
    {
        _handler = next();
        var firstCompleted = await Task.WhenAny(_handler, _flowOfHandler.Task);
        await firstCompleted;
        if (timesOut)
            throw new TimeoutException();
    }
}
