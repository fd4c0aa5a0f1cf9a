namespace RedisLocking;

/// <summary>
/// Defines a service that runs only on the leader. Register it with <c>services.AddLeaderElectedService&lt;T&gt;("billing")</c>. The same
/// object is used each time that the process becomes the leader.
/// </summary>
/// <remarks>
/// A warning is logged if the service is still running 5 seconds after it was canceled.
/// </remarks>
public interface ILeaderElectedService
{
    /// <summary>Runs while this application instance is the leader.</summary>
    /// <param name="leadership">
    /// The leader's lease. Send its <see cref="ILockLease.FencingToken"/> with each write. A paused process detects too late that it's no longer
    /// the leader, but the resource can reject its writes. The leadership is released when this method completes.
    /// </param>
    /// <param name="cancellationToken">
    /// A cancellation token that is canceled when the leadership is lost or the application stops. Another instance might already be the
    /// leader, so return promptly. The token is also canceled when this method completes, which stops the tasks that it has left running.
    /// </param>
    /// <remarks>
    /// If the method returns or throws before it's canceled, this instance resigns and campaigns again after a delay. Another
    /// candidate can become the leader in the meantime. This method is never called while a previous call is still running.
    /// </remarks>
    Task ExecuteAsync(ILeadership leadership, CancellationToken cancellationToken);
}
