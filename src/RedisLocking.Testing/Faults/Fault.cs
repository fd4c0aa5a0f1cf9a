namespace RedisLocking.Testing.Faults;

/// <summary>Represents a simulated fault that affects one lock or all locks until it's disposed.</summary>
/// <param name="name">The name of the affected lock, or null for all locks.</param>
/// <param name="faults">The table from which the fault removes itself.</param>
internal class Fault(LockName? name, FaultTable faults) : IDisposable
{
    public bool AppliesTo(LockName other) => name is null || name == other;

    public void Dispose()
    {
        var wasActive = faults.Remove(this);
        if (wasActive)
            OnEnded();
    }

    /// <summary>Called once, when the fault is removed.</summary>
    protected virtual void OnEnded()
    {
        // Only faults that have something to clean up override this method.
    }
}

/// <summary>Represents a fault that delays each call.</summary>
internal sealed class DelayFault(LockName? name, TimeSpan delay, FaultTable faults) : Fault(name, faults)
{
    public TimeSpan Delay => delay;
}

/// <summary>Represents a fault that causes each lease to be lost as soon as it's acquired.</summary>
internal sealed class LossFault(LockName? name, FaultTable faults) : Fault(name, faults);
