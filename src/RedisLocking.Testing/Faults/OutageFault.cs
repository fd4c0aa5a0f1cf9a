namespace RedisLocking.Testing.Faults;

/// <summary>Simulates a store that doesn't respond. A lock that is released during the outage becomes available when the outage is over.</summary>
internal sealed class OutageFault(LockName? name, FaultTable faults) : Fault(name, faults)
{
    private readonly Lock _gate = new();
    private List<Action>? _pendingActions = [];

    /// <summary>Runs the action when the outage is over, or immediately if it's already over.</summary>
    public void RunWhenOver(Action action)
    {
        lock (_gate)
        {
            if (_pendingActions is not null)
            {
                _pendingActions.Add(action);
                return;
            }
        }

        action();
    }

    protected override void OnEnded()
    {
        List<Action> actions;
        lock (_gate)
        {
            actions = _pendingActions!;
            _pendingActions = null;
        }

        foreach (var action in actions)
            action();
    }
}
