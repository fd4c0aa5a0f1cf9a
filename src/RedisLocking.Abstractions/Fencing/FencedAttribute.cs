namespace RedisLocking;

/// <summary>
/// Runs a <c>[Locked]</c> or <c>[Idempotent]</c> endpoint or message in one transaction of the <c>DbContext</c> that has <c>AddFence</c>. The database
/// rejects the transaction if a newer lock holder has recorded its fencing token.
/// A rollback can't undo a call to another system, so don't apply the attribute to a handler that charges a card.
/// </summary>
/// <remarks>
/// <para>
/// This attribute is equivalent to <c>[Fenced&lt;TContext&gt;]</c> for that context, but its project needs no reference to the context or to EF Core.
/// </para>
/// <para>
/// The application fails to start unless exactly one context has <c>AddFence</c>. A message that isn't checked at startup, for example because there
/// is no host, throws <see cref="InvalidOperationException"/> before its handler runs.
/// </para>
/// </remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Method)]
public sealed class FencedAttribute : Attribute, IFencedWork
{
    void IFencedWork.CheckSetUp(IServiceProvider services) => GetRegisteredWork(services).CheckSetUp(services);

    void IFencedWork.CheckAnswerStore(IServiceProvider services, IAnswerStore answers) => GetRegisteredWork(services).CheckAnswerStore(services, answers);

    Task<TResult> IFencedWork.RunAsync<TResult>(IServiceProvider services, Func<IFencedTransaction, Task<TResult>> work, CancellationToken cancellationToken) =>
        GetRegisteredWork(services).RunAsync(services, work, cancellationToken);

    // AddFence registers the generic attribute of its context as a service.
    private static IFencedWork GetRegisteredWork(IServiceProvider services)
    {
        ArgumentNullException.ThrowIfNull(services);
        var registered = (IEnumerable<IFencedWork>?)services.GetService(typeof(IEnumerable<IFencedWork>));
        return registered?.ToArray() switch
        {
            [var single] => single,
            null or [] => throw new InvalidOperationException(
                "[Fenced] requires a fenced DbContext, but none is registered. "
                + "Add the package RedisLocking.EntityFrameworkCore to the project that registers the context, and call services.AddFence<TContext>()."),
            var multiple => throw new InvalidOperationException(
                $"[Fenced] is ambiguous, because multiple contexts are fenced: {string.Join(", ", multiple.Select(GetContextName))}. "
                + "Specify the context with [Fenced<TContext>]. If the project cannot reference the context, remove [Fenced], and begin a transaction "
                + "in the handler or a behavior. AddFence fences that transaction under [Locked]."),
        };
    }

    private static string GetContextName(IFencedWork work) => work.GetType().GenericTypeArguments is [var context] ? context.Name : work.GetType().Name;
}
