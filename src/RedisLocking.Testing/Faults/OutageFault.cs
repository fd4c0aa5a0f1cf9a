namespace RedisLocking.Testing.Faults;

/// <summary>Simulates a store that doesn't respond. A lock that is released during the outage becomes available when the outage is over.</summary>
internal sealed class OutageFault(LockName? name, FaultTable faults) : Fault(name, faults)
{
    private readonly Lock _gate = new();
    private readonly List<Action> _pendingActions = [];
    private bool _isOver;

    /// <summary>Runs the action when the outage is over, or immediately if it's already over.</summary>
    public void RunWhenOver(Action action)
    {
        lock (_gate)
        {
            if (!_isOver)
            {
                _pendingActions.Add(action);
                return;
            }
        }

        action();
    }

    protected override void OnEnded()
    {
        Action[] actions;
        lock (_gate)
        {
            _isOver = true;
            actions = [.. _pendingActions];
            _pendingActions.Clear();
        }

        foreach (var action in actions)
            action();
    }
}
