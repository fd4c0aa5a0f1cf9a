using System.ComponentModel;

namespace RedisLocking;

/// <summary>
/// Represents an attribute, such as <c>[Fenced&lt;ShopDb&gt;]</c>, that runs the handler of an endpoint or message in a fenced transaction.
/// Database packages implement this interface, and the adapters call it.
/// </summary>
/// <remarks>
/// A nested request in the same scope joins the open transaction if its <see cref="IFencedWork"/> is equal, so <see cref="RunAsync"/> isn't
/// called for it. If the database doesn't respond, the members of this interface and of <see cref="IFencedTransaction"/> throw an unwrapped
/// <see cref="System.Data.Common.DbException"/>, <see cref="TimeoutException"/> or <see cref="System.Net.Sockets.SocketException"/>.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IFencedWork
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
    /// <param name="work">A delegate that guards the transaction, calls the handler, and commits.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the start of the transaction.</param>
    Task<TResult> RunAsync<TResult>(IServiceProvider services, Func<IFencedTransaction, Task<TResult>> work, CancellationToken cancellationToken = default);
}
