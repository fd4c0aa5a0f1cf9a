using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using RedisLocking.EntityFrameworkCore.Tokens;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Fence;

/// <summary>Represents a hidden transaction. It keeps the fence rows locked between their check and the write of a single command.</summary>
/// <remarks>
/// The transaction isn't registered with EF Core, because a retrying execution strategy would reject it. It's committed even if the command fails, because by
/// then the database has undone exactly what it would have undone with autocommit.
/// </remarks>
internal sealed class CommandTransaction(DbTransaction local, DbCommand command)
{
    // SQL Server's error "New transaction is not allowed because there are other threads running in the session".
    private const string SqlServerHasOpenReader = "3988";

    public CheckedTransaction State { get; } = new(local) { IsHidden = true };

    public DbCommand Command => command;

    /// <summary>Gets the reader of the command's results. The transaction can't be committed before it's closed.</summary>
    public DbDataReader? Reader { get; private set; }

    /// <summary>Gets whether the command is raw SQL, which might commit or roll back the transaction.</summary>
    public bool MayBeEndedByCommand { get; private set; }

    /// <summary>Gets the exception to throw if the command attempts to write. It's set if the fence has made the transaction read-only.</summary>
    public LockLostException? WriteRejection { get; private set; }

    /// <summary>Begins a transaction for the command, or returns null if the connection doesn't allow one.</summary>
    /// <remarks>
    /// The application might have started a transaction on the connection without EF Core, which Npgsql allows. SQL Server also rejects a new transaction
    /// while a reader is open on the connection.
    /// </remarks>
    public static async Task<CommandTransaction?> BeginAsync(DbCommand command, CancellationToken cancellationToken)
    {
        try
        {
            command.Transaction = await command.Connection!.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
            return new CommandTransaction(command.Transaction, command);
        }
        catch (Exception failure) when (failure is InvalidOperationException || failure.Data[DriverErrors.SqlServerNumberKey] is SqlServerHasOpenReader)
        {
            return null;
        }
    }

    public void OnReaderOpened(DbDataReader reader) => Reader = reader;

    public void OnCommandMayEndIt() => MayBeEndedByCommand = true;

    public void OnMadeReadOnly(LockLostException writeRejection) => WriteRejection = writeRejection;

    /// <summary>
    /// Appends the commit to the command, which saves a round trip. As with autocommit, the write is then committed while its results are read.
    /// </summary>
    [SuppressMessage("Security", "CA2100", Justification = "It only appends a constant.")]
    public void AppendCommit()
    {
        command.CommandText += "\n;COMMIT";
        State.OnSendingCommit();
    }

    /// <summary>Discards the transaction, so that the command runs without it.</summary>
    public Task DiscardAsync()
    {
        command.Transaction = null;
        State.End();
        return DisposeAsync();
    }

    /// <summary>Commits the transaction of the command, unless the fence has rejected it.</summary>
    /// <param name="hasFailed">
    /// Whether the command has already failed. If so, a failed commit doesn't throw, because that would hide the original exception.
    /// </param>
    public async Task EndAsync(bool hasFailed)
    {
        State.End();
        try
        {
            // Npgsql reports a completed transaction only with an exception, so it isn't asked after an appended commit.
            var canCommit = State is { Rejection: null, IsCommitSent: false } && LocalTransaction.Find(local) is not null;
            if (canCommit)
                await local.CommitAsync(CancellationToken.None).ConfigureAwait(false);
            if (!hasFailed)
                State.OnCommitted();
        }
        catch (Exception failure) when (hasFailed && SqlSession.IsConnectionFailure(failure))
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
        State.UpdateGate.Open();
        try
        {
            await local.DisposeAsync().ConfigureAwait(false);
            ConnectionBlock.Remove(local);
        }
        catch (Exception failure) when (SqlSession.IsConnectionFailure(failure))
        {
            // The rollback has failed. The server rolls back when the connection closes.
        }

        await State.RemoveIdleLimitAsync().ConfigureAwait(false);
    }
}
