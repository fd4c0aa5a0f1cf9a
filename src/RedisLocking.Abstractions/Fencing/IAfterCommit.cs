namespace RedisLocking;

/// <summary>
/// Defers work until a <c>[Fenced]</c> request has committed, such as an email that must not be sent if the transaction is rolled back.
/// Registering any lock provider adds this service as a singleton.
/// </summary>
public interface IAfterCommit
{
    /// <summary>
    /// Inside a fenced handler, schedules the work and returns. The work runs after the commit and before the response is sent. It doesn't
    /// run after a rollback, and its exceptions are only logged. Outside a fenced handler, the work runs immediately.
    /// </summary>
    /// <param name="work">The work to run. It's lost if the process crashes after the commit.</param>
    /// <exception cref="InvalidOperationException">
    /// An application-managed transaction is active, and this method can't wait for its commit.
    /// </exception>
    Task RunAsync(Func<Task> work);
}
