namespace RedisLocking;

/// <summary>
/// Creates the response for a request whose lock is held by another caller. Use it for response types that can represent a conflict, such as
/// <c>Result&lt;T&gt;</c>. If no factory is registered for the response type, the request throws <see cref="LockConflictException"/>.
/// </summary>
/// <typeparam name="TResponse">The type of the response.</typeparam>
/// <remarks>
/// Register the factory as a singleton. If multiple factories are registered, the last one is used. An open generic factory applies to all response
/// types that satisfy its constraints: <c>services.AddSingleton(typeof(ILockConflictFactory&lt;&gt;), typeof(ResultOnConflict&lt;&gt;))</c>.
/// An endpoint must map the response to 409 with <c>Retry-After</c>, because <c>[Idempotent]</c> would store a 400 or a 200 and replay it to every retry.
/// </remarks>
public interface ILockConflictFactory<out TResponse>
{
    /// <summary>Creates the response.</summary>
    /// <param name="conflict">An exception that identifies the lock and specifies when to retry. The exception hasn't been thrown.</param>
    TResponse CreateResponse(LockConflictException conflict);
}
