using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>The locked requests that have used a context. Each is reported once, when it ends.</summary>
/// <remarks>A request is found by its use of the context. Asking the container could create a context before its tenant is chosen.</remarks>
internal sealed class RequestUses(Action<RunningRequest> onEnd)
{
    private readonly HashSet<RunningRequest> _running = [];

    public void NoteFlow()
    {
        for (var request = RunningRequest.Innermost; request is not null; request = request.Around)
        {
            if (request.Lease is not null)
                Note(request);
        }
    }

    /// <summary>Call it when the context is disposed or returns to its pool.</summary>
    public void Clear()
    {
        lock (_running)
            _running.Clear();
    }

    private void Note(RunningRequest request)
    {
        lock (_running)
        {
            if (_running.Add(request))
                request.AtEnd(() => End(request));
        }
    }

    private void End(RunningRequest request)
    {
        lock (_running)
        {
            if (_running.Remove(request))
                onEnd(request);
        }
    }
}
