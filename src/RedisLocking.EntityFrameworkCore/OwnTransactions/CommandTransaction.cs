using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>
/// The transaction around one command that would commit by itself, so that it can hold the fence rows. EF does not know it, because a retrying
/// strategy would refuse it. It also commits after a failure, because the database has then undone what it would have undone without it.
/// </summary>
internal sealed class CommandTransaction(DbTransaction local, DbCommand command)
{
    public GuardedTransaction Guarded { get; } = new(local) { IsHidden = true };

    public DbCommand Command => command;

    public DbDataReader? Reader { get; set; }

    /// <summary>Whether the command is raw SQL, which may have ended the transaction.</summary>
    public bool IsRaw { get; set; }

    /// <summary>The exception to throw if the command attempts to write. It's set if the fence has made the transaction read-only.</summary>
    public LockLostException? WriteRejection { get; set; }

    /// <summary>
    /// Returns null if no transaction can begin. The application may have begun one on the connection without telling EF, which Npgsql allows.
    /// SQL Server refuses while another command of the connection is being read.
    /// </summary>
    public static async Task<CommandTransaction?> BeginAsync(DbCommand command, CancellationToken cancellationToken)
    {
        try
        {
            command.Transaction = await command.Connection!.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
            return new CommandTransaction(command.Transaction, command);
        }
        catch (Exception failure) when (failure is InvalidOperationException || failure.Data["HelpLink.EvtID"] is "3988")
        {
            return null;
        }
    }

    /// <summary>Lets the command commit in its own round trip. Its rows are then committed while they are read, as they are without us.</summary>
    [SuppressMessage("Security", "CA2100", Justification = "It only appends a constant.")]
    public void AppendCommit() => command.CommandText += "\n;COMMIT";

    /// <summary>Lets the command run without the transaction.</summary>
    public Task GiveUpAsync()
    {
        command.Transaction = null;
        Guarded.End();
        return DisposeAsync();
    }

    /// <summary>Commits the transaction of the command, unless the fence has refused it.</summary>
    /// <param name="hasFailed">Whether the command has an exception already, which no other must hide.</param>
    public async Task EndAsync(bool hasFailed)
    {
        Guarded.End();
        try
        {
            if (Guarded.Rejection is null && LocalTransaction.Find(local) is not null)
                await local.CommitAsync(CancellationToken.None).ConfigureAwait(false);
            Guarded.HasCommitted = !hasFailed;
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
