using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Attributes.SetUp;
using RedisLocking.EntityFrameworkCore.Answers;
using RedisLocking.EntityFrameworkCore.OwnTransactions;
using RedisLocking.EntityFrameworkCore.Requests;
using RedisLocking.EntityFrameworkCore.SetUp;

namespace RedisLocking;

/// <summary>
/// Runs a <c>[Locked]</c> or <c>[Idempotent]</c> endpoint or message in one transaction of the scope's context. The database rejects the transaction if a
/// newer lock holder has recorded its fencing token. The transaction is committed before the lock is released, together with the response of an idempotent
/// endpoint. An exception or a status code of 400 or above rolls it back. Requires <c>AddFence&lt;TContext&gt;()</c>.
/// </summary>
/// <remarks>For an endpoint or a group without attributes, pass an instance to <c>WithMetadata</c>.</remarks>
/// <typeparam name="TContext">The context type that the handler resolves from the container.</typeparam>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Method)]
public sealed class FencedAttribute<TContext> : Attribute, IFencedWork
    where TContext : DbContext
{
    private static readonly string Name = typeof(TContext).Name;

    void IFencedWork.CheckSetUp(IServiceProvider services)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (FindRegistration(services) is { } registration)
            services.GetRequiredService<StartupChecks>().CheckFencedHandler(registration);
    }

    void IFencedWork.CheckAnswerStore(IServiceProvider services, IAnswerStore answers)
    {
        ArgumentNullException.ThrowIfNull(answers);
        if (answers is not DbContextResponseStore<TContext>)
        {
            throw new InvalidOperationException(
                $"An [Idempotent] endpoint that is [Fenced<{Name}>] commits its response in the database of {Name}, "
                + $"but duplicate requests read another {nameof(IAnswerStore)}. "
                + $"Call AddFence<{Name}>(options => options.StoreAnswers = true). "
                + $"Remove your own registration of the store, and leave {nameof(DbContextFencingOptions.StoreAnswers)} on only for this context.");
        }
    }

    Task<TResult> IFencedWork.RunAsync<TResult>(IServiceProvider services, Func<IFencedTransaction, Task<TResult>> work, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(work);
        var registration = FindRegistration(services);
        if (registration is null || registration.IsDisabledInTest(services))
            return work(new NoTransaction(services));

        // The handler wouldn't get the transient instance that has the transaction. Its own instances are fenced individually, as error 126 reports.
        var fencesEachSave = registration.Options.GuardOwnTransactions && registration.IsTransient(services) && HeldLock.FromCurrentFlow().Count > 0;
        if (fencesEachSave)
            return work(new NoTransaction(services));

        return TransactionRunner.RunAsync(registration.GetContext(services), registration.Options.IdleLimit, work, cancellationToken);
    }

    // Returns null in a test without a host, which therefore hasn't called AddFence.
    private static FencingRegistration<TContext>? FindRegistration(IServiceProvider services)
    {
        var registration = services.GetService<FencingRegistration<TContext>>();
        if (registration is null && !TestHost.IsTestWithoutHost(services))
            throw new InvalidOperationException($"[Fenced<{Name}>] needs a registration: call builder.AddFence<{Name}>() or services.AddFencing<{Name}>().");

        return registration;
    }
}
