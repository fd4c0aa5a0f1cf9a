using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.EntityFrameworkCore.Answers;
using RedisLocking.EntityFrameworkCore.Configuration;
using RedisLocking.EntityFrameworkCore.Requests;
using RedisLocking.EntityFrameworkCore.Tables;

namespace RedisLocking;

/// <summary>
/// Runs a <c>[Locked]</c> or <c>[Idempotent]</c> endpoint or message in one transaction of the scope's context. The transaction is guarded
/// before the handler, and committed with the answer before the lock is released. It needs <c>AddFencing&lt;TContext&gt;()</c>.
/// </summary>
/// <remarks>For an endpoint or a group without attributes, pass an instance to <c>WithMetadata</c>.</remarks>
/// <typeparam name="TContext">The context, as the handler gets it from the container.</typeparam>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Method)]
public sealed class FencedAttribute<TContext> : Attribute, IFencedWork
    where TContext : DbContext
{
    private static readonly string Name = typeof(TContext).Name;

    void IFencedWork.CheckSetUp(IServiceProvider services)
    {
        ArgumentNullException.ThrowIfNull(services);
        _ = OptionsIn(services);
        var scope = services.CreateAsyncScope();
        try
        {
            var context = FencingRegistration<TContext>.ContextIn(scope.ServiceProvider);
            _ = LockingTables.Of(context);
            _ = FencedRun.ManagerOf(context);
        }
        catch (Exception failure) when (failure is not FencingSetUpException)
        {
            // The context may need a request, for example to choose a tenant's database. RunAsync makes the same checks.
        }
        finally
        {
            // A service that the context needs may only be disposed asynchronously.
            scope.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }

    void IFencedWork.CheckAnswerStore(IServiceProvider services, IAnswerStore answers)
    {
        ArgumentNullException.ThrowIfNull(answers);
        if (answers is not ContextAnswerStore<TContext>)
        {
            throw new InvalidOperationException(
                $"An [Idempotent] endpoint that is [Fenced<{Name}>] commits its answer in the database of {Name}, but repeated requests read another {nameof(IAnswerStore)}. "
                + $"Remove your own registration of it, and leave {nameof(DbContextFencingOptions.StoreAnswers)} on only for AddFencing<{Name}>.");
        }
    }

    Task<TResult> IFencedWork.RunAsync<TResult>(IServiceProvider services, Func<IFencedTransaction, Task<TResult>> work, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(work);
        var idleLimit = OptionsIn(services).IdleLimit;
        return FencedRun.RunAsync(FencingRegistration<TContext>.ContextIn(services), idleLimit, HasAnswers, work, cancellationToken);

        bool HasAnswers(DbConnection connection) => services.GetService<IAnswerStore>() is ContextAnswerStore<TContext> store && store.Reads(connection);
    }

    private static DbContextFencingOptions OptionsIn(IServiceProvider services) =>
        services.GetService<FencingRegistration<TContext>>()?.Options
        ?? throw new InvalidOperationException($"[Fenced<{Name}>] needs a registration: call services.AddFencing<{Name}>().");
}
