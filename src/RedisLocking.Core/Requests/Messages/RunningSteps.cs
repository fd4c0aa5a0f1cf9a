namespace RedisLocking.Core.Requests.Messages;

/// <summary>Counts the running steps of a message's pipeline. The pipeline itself is the first step.</summary>
internal sealed class RunningSteps
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _count = 1;

    /// <summary>Gets a task that completes when the pipeline has returned and no step is running.</summary>
    public Task Completion => _completion.Task;

    /// <summary>Starts a step, which runs until the result is disposed. Returns null after <see cref="Completion"/>.</summary>
    public IDisposable? TryStart()
    {
        lock (_gate)
        {
            if (_count == 0)
                return null;

            _count++;
            return new Step(this);
        }
    }

    public void OnPipelineReturned() => OnStepCompleted();

    private void OnStepCompleted()
    {
        lock (_gate)
        {
            _count--;
            if (_count == 0)
                _completion.SetResult();
        }
    }

    private sealed class Step(RunningSteps steps) : IDisposable
    {
        public void Dispose() => steps.OnStepCompleted();
    }
}
