namespace RedisLocking.Core.Locks;

/// <summary>Fences the database work of jobs and leader services. <c>AddFence</c> registers this service.</summary>
internal interface IWorkFence
{
    /// <summary>Gets an instance for work that has opted out of the fence. It only identifies that work as a job to the messages that it sends.</summary>
    IWorkFence Unfenced { get; }

    /// <summary>Runs work whose database writes are rejected after a newer holder of the lock has used the database.</summary>
    /// <param name="name">Identifies the job or service in warnings and errors.</param>
    /// <param name="lease">The lease, which the caller releases.</param>
    /// <param name="work">The application's code.</param>
    Task RunAsync(string name, ILockLease lease, Func<Task> work);
}
