namespace RedisLocking.Testing.Faults;

/// <summary>Stores the active faults. If two faults of the same type apply to a lock, the later one takes precedence.</summary>
internal sealed class FaultTable
{
    private readonly Lock _gate = new();
    private readonly List<Fault> _faults = [];

    public T Add<T>(T fault)
        where T : Fault
    {
        lock (_gate)
            _faults.Add(fault);
        return fault;
    }

    /// <summary>Returns false if the fault was already removed.</summary>
    public bool Remove(Fault fault)
    {
        lock (_gate)
            return _faults.Remove(fault);
    }

    public T? Find<T>(LockName name)
        where T : Fault
    {
        lock (_gate)
            return (T?)_faults.FindLast(fault => fault is T && fault.AppliesTo(name));
    }
}
