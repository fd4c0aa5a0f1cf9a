namespace RedisLocking;

/// <summary>
/// Puts work off until a <c>[Fenced]</c> request has committed, such as a mail that must not be sent for a rollback. Every registration of a
/// lock provider adds it as a singleton.
/// </summary>
public interface IAfterCommit
{
    /// <summary>
    /// Inside a fenced handler, notes the work and returns. The work runs after the commit and before the answer, and never after a rollback.
    /// If it throws, that is logged. Anywhere else, the work runs at once.
    /// </summary>
    /// <param name="work">The work. It is lost if the process dies after the commit.</param>
    /// <exception cref="InvalidOperationException">The application has begun a transaction itself, whose commit this call cannot wait for.</exception>
    Task RunAsync(Func<Task> work);
}
