namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Clears <see cref="KnownRows"/> whenever a context might have switched to another schema, so that its next command verifies the tokens.</summary>
internal sealed class SchemaTracker(KnownRows knownRows, ApplicationInterceptors interceptors)
{
    // True if the database session might have a setting that selects another schema. Such a setting is lost when the connection is reopened.
    private bool _mayHaveSessionSettings;

    /// <summary>Gets whether the application has had direct access to the connection since it was opened, and so might have read in another schema.</summary>
    public bool IsConnectionExposed { get; private set; }

    public void OnConnectionOpened()
    {
        // A connection interceptor can select a tenant.
        if (_mayHaveSessionSettings || interceptors.ForConnections)
            knownRows.Clear();
        _mayHaveSessionSettings = false;
        IsConnectionExposed = false;
    }

    public void OnTransactionStarting()
    {
        if (interceptors.ForTransactions)
            knownRows.Clear();
    }

    /// <summary>Reports that the application can send commands that the fence doesn't see. They're assumed to read data and select another schema.</summary>
    public void OnConnectionExposed(LockSet locks)
    {
        locks.ForEach(static held => held.OnRead());
        IsConnectionExposed = true;
        OnMayHaveChanged();
    }

    public void OnMayHaveChanged()
    {
        _mayHaveSessionSettings = true;
        knownRows.Clear();
    }
}
