namespace RedisLocking;

/// <summary>
/// Represents an attribute, such as <c>[Fenced&lt;ShopDb&gt;]</c>, that runs the handler of an endpoint or message in a fenced transaction: a
/// database transaction that uses fencing tokens to reject the writes of an outdated lock holder. The EF Core package implements this interface, and
/// the framework integrations, such as those for ASP.NET Core and MediatR, call it.
/// </summary>
/// <remarks>
/// <para>
/// The non-generic <see cref="FencedAttribute"/> represents the one implementation that is registered as a singleton service of this type.
/// </para>
/// <para>
/// If a handler sends a nested request in the same service scope, and both requests have equal <see cref="IFencedWork"/> attributes, the nested
/// request joins the open transaction. <see cref="RunAsync"/> isn't called for it.
/// </para>
/// <para>
/// If the database doesn't respond, the members of this interface and of <see cref="IFencedTransaction"/> throw an unwrapped
/// <see cref="System.Data.Common.DbException"/>, <see cref="TimeoutException"/> or <see cref="System.Net.Sockets.SocketException"/>.
/// </para>
/// </remarks>
internal interface IFencedWork
{
    /// <summary>Verifies at startup that the application has registered the services that the transaction requires.</summary>
    /// <param name="services">The services of the application.</param>
    /// <exception cref="InvalidOperationException">A required registration is missing. The message describes how to fix the error.</exception>
    void CheckSetUp(IServiceProvider services);

    /// <summary>
    /// Verifies at startup that duplicate requests can find the responses that the transaction stores. This method is called only if the
    /// application has an idempotent endpoint.
    /// </summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="answers">The idempotency store that duplicate requests read from.</param>
    /// <exception cref="InvalidOperationException">
    /// <see cref="IFencedTransaction.KeepAsync"/> writes to a different store. The message describes how to fix the error.
    /// </exception>
    void CheckAnswerStore(IServiceProvider services, IAnswerStore answers);

    /// <summary>Begins a transaction and runs the work once. The transaction is rolled back unless the work commits it.</summary>
    /// <typeparam name="TResult">The result of the work.</typeparam>
    /// <param name="services">The services of the request.</param>
    /// <param name="work">A delegate that calls <see cref="IFencedTransaction.GuardAsync"/>, runs the handler, and commits the transaction.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the start of the transaction.</param>
    Task<TResult> RunAsync<TResult>(IServiceProvider services, Func<IFencedTransaction, Task<TResult>> work, CancellationToken cancellationToken = default);
}
