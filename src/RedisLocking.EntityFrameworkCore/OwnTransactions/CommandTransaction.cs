using System.Data.Common;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>
/// The transaction around one command that would commit by itself, so that it can hold the fence rows. EF does not know it, because a retrying
/// strategy would refuse it. It also commits after a failure, because the database has then undone what it would have undone without it.
/// </summary>
internal sealed class CommandTransaction(DbTransaction local, DbCommand command)
{
    public GuardedTransaction Guarded { get; } = new(local);

    public DbCommand Command => command;

    public DbDataReader? Reader { get; set; }

    /// <summary>Whether the command is raw SQL, which may have ended the transaction.</summary>
    public bool IsRaw { get; private init; }

    /// <summary>Returns null if the application has begun a transaction on the connection without telling EF. Npgsql lets EF work in that.</summary>
    public static async Task<CommandTransaction?> BeginAsync(DbCommand command, bool isRaw, CancellationToken cancellationToken)
    {
        try
        {
            command.Transaction = await command.Connection!.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
            return new CommandTransaction(command.Transaction, command) { IsRaw = isRaw };
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Commits the transaction of the command, unless the fence has refused it.</summary>
    /// <param name="hasFailed">Whether the command has an exception already, which no other must hide.</param>
    public async Task EndAsync(bool hasFailed)
    {
        Guarded.End();
        try
        {
            if (Guarded.Refusal is null && LocalTransaction.Find(local) is not null)
                await local.CommitAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception failure) when (hasFailed && SqlSession.IsFailureOfConnection(failure))
        {
            // The database has rolled back, or the connection is lost.
        }
        finally
        {
            await DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task DisposeAsync()
    {
        try
        {
            await local.DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception failure) when (SqlSession.IsFailureOfConnection(failure))
        {
            // The rollback has failed. The server rolls back when the connection closes.
        }

        await Guarded.RemoveIdleLimitAsync().ConfigureAwait(false);
    }
}
