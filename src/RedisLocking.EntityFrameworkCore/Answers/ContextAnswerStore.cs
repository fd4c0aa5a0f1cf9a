using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Attributes.Providers;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.SetUp;
using RedisLocking.EntityFrameworkCore.Tables;

namespace RedisLocking.EntityFrameworkCore.Answers;

/// <summary>
/// The answers in the database of a context. Each call has a context of its own, so it connects as the application does: with its data
/// source, its credentials and its interceptors.
/// </summary>
/// <remarks>The answers from before <c>AddFencing</c> are in the store of the lock provider, and count until they expire.</remarks>
internal sealed class ContextAnswerStore<TContext>(IServiceScopeFactory scopes, IServiceProvider services) : IAnswerStore
    where TContext : DbContext
{
    // Asked for late, because the start must not wait for the application's own Redis client.
    private IAnswerStore? Former => field ??= ProviderServices.FindStore(services);

    public async ValueTask<AnswerRecord> BeginAsync(
        LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default) =>
        await FindFormerAsync(name, cancellationToken).ConfigureAwait(false)
        ?? await AskAsync(name, store => store.BeginAsync(name, token, request, keepFor, cancellationToken), cancellationToken).ConfigureAwait(false);

    public async ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default) =>
        await FindFormerAsync(name, cancellationToken).ConfigureAwait(false)
        ?? await AskAsync(name, store => store.FindAsync(name, cancellationToken), cancellationToken).ConfigureAwait(false);

    public ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(answer);
        return AskAsync(answer.Name, store => store.KeepAsync(answer, cancellationToken), cancellationToken);
    }

    private async ValueTask<AnswerRecord?> FindFormerAsync(LockName name, CancellationToken cancellationToken) =>
        Former is { } former && await former.FindAsync(name, cancellationToken).ConfigureAwait(false) is { Answer: not null } answered ? answered : null;

    private async ValueTask<T> AskAsync<T>(LockName name, Func<IAnswerStore, ValueTask<T>> ask, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(name);

        // A record must be committed at once, whatever becomes of a transaction around the request.
        using var alone = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var context = FencingRegistration<TContext>.ContextIn(scope.ServiceProvider);
            if (!LockingTables.AreIn(context) && scope.ServiceProvider.GetRequiredService<FencingRegistration<TContext>>().IsOff(scope.ServiceProvider)
                && Former is { } ofTest)
            {
                return await ask(ofTest).ConfigureAwait(false);
            }

            var tables = LockingTables.Of(context);
            await OpenAsync(context, name, cancellationToken).ConfigureAwait(false);
            try
            {
                return await ask(tables.AnswersOn(context.Database.GetDbConnection())).ConfigureAwait(false);
            }
            finally
            {
                await context.Database.CloseConnectionAsync().ConfigureAwait(false);
            }
        }
    }

    private static Task OpenAsync(DbContext context, LockName name, CancellationToken cancellationToken) => new RunOnce(context).ExecuteAsync(async () =>
    {
        try
        {
            ContextState.Of(context).Fence?.Opens.IsExpected = true; // The answers need no claim.
            await context.Database.OpenConnectionAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (Outages.Find(failure) is { } outage)
        {
            throw new LockUnavailableException(name, $"The answer of '{name}' could not be read or stored: {outage.Message}", outage);
        }
    });
}
