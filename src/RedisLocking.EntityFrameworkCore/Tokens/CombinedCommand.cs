using System.Collections.Concurrent;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>
/// Sends a command of the application to PostgreSQL in the same round trip as a statement on the fence table. The connection must have no transaction.
/// </summary>
/// <remarks>It sends a copy, so EF Core logs the original command, and can still execute it if the copy is discarded.</remarks>
internal sealed class CombinedCommand(DbCommand original) : SqlSession(original.Connection!)
{
    // The commit releases the row lock before the query starts, and remains even if the query fails. BEGIN follows the statement, so that its failure
    // leaves no transaction open. The empty query confirms the commit.
    private const string Commit = ";\nBEGIN;\nCOMMIT;\nSELECT;\n";

    // EF Core names the application's parameters after its variables, such as @token.
    private static readonly ConcurrentDictionary<string, string> WithReservedNames = new(StringComparer.Ordinal);

    private DbCommand? _copy;
    private Task<DbDataReader>? _execution;
    private bool _isOnFenceResult;

    /// <summary>Gets whether the application's command was sent, so that EF Core must not execute it.</summary>
    public bool WasSent => _execution is not null;

    /// <summary>Gets whether the command calls a stored procedure, which can't have a <c>WITH</c> clause.</summary>
    public bool IsProcedureCall => original.CommandText.StartsWith("CALL ", StringComparison.Ordinal);

    /// <summary>Runs and commits a statement, and sends the application's query after it.</summary>
    public override async Task<object[]?> FindAsync(string text, IEnumerable<SqlValue> values, CancellationToken cancellationToken)
    {
        var execution = ExecuteWithPrefixAsync(text, Commit, values, cancellationToken);
        var reader = await execution.ConfigureAwait(false);

        // These results have already arrived. A cancellation applies to the application's query.
        var hasRow = await reader.ReadAsync(CancellationToken.None).ConfigureAwait(false);
        var row = hasRow ? GetValues(reader) : null;
        await reader.NextResultAsync(CancellationToken.None).ConfigureAwait(false);
        _execution = execution;
        _isOnFenceResult = true;
        return row;
    }

    /// <summary>Sends the application's write with a <c>WITH</c> clause. Returns its error, which <see cref="GetReaderAsync"/> also throws, or null.</summary>
    /// <remarks>A separate statement would shift the results and row counts that EF Core reads by position.</remarks>
    public async Task<Exception?> SendWriteAsync(string withClause, IEnumerable<SqlValue> values, CancellationToken cancellationToken)
    {
        _execution = ExecuteWithPrefixAsync(withClause, separator: "", values, cancellationToken);
        try
        {
            await _execution.ConfigureAwait(false);
            return null;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return failure;
        }
    }

    /// <summary>Discards the outcome of the copy, so that EF Core executes the original command.</summary>
    public async Task DiscardAsync()
    {
        var execution = Interlocked.Exchange(ref _execution, null);
        if (execution is not { IsCompletedSuccessfully: true })
            return;

        var reader = await execution.ConfigureAwait(false);
        try
        {
            await reader.DisposeAsync().ConfigureAwait(false);
        }
        catch (DbException failure) when (failure.SqlState is not null)
        {
            // If the original command runs, it reports this error again.
        }
    }

    /// <summary>Returns the results of the application's command, or throws its error.</summary>
    public async ValueTask<DbDataReader> GetReaderAsync(CancellationToken cancellationToken)
    {
        var reader = await _execution!.ConfigureAwait(false);
        try
        {
            if (_isOnFenceResult)
                await reader.NextResultAsync(cancellationToken).ConfigureAwait(false);
            return reader;
        }
        catch (Exception failure)
        {
            MarkSpanAsFailed(_copy!, failure);
            throw;
        }
    }

    /// <summary>Returns the number of rows that the application's command has changed, or throws its error.</summary>
    public async ValueTask<int> GetRowCountAsync(CancellationToken cancellationToken)
    {
        var reader = await GetReaderAsync(cancellationToken).ConfigureAwait(false);
        await using (reader.ConfigureAwait(false))
        {
            // Closing the reader reports the errors of the commit, such as a deferred constraint.
            await reader.CloseAsync().ConfigureAwait(false);
            return reader.RecordsAffected;
        }
    }

    // Npgsql traces only the errors that precede the first result, which is the fence's, and has no public way to access the span of a command.
    private static void MarkSpanAsFailed(DbCommand command, Exception failure)
    {
        var traceSetException = command.GetType().GetMethod("TraceSetException", BindingFlags.Instance | BindingFlags.NonPublic, [typeof(Exception)]);
        traceSetException?.Invoke(command, [failure]);
    }

    private static string ReserveNames(string sql) => WithReservedNames.GetOrAdd(
        sql, static sql => SqlDatabase.ReplaceParameters(sql, "@redis_locking_resource", "@redis_locking_token", "@redis_locking_lease_id"));

    [SuppressMessage("Security", "CA2100", Justification = "It combines the dialect's statement with the application's command.")]
    [SuppressMessage("Reliability", "CA2000", Justification = "The reader outlives this method, and Npgsql's command has no resources.")]
    private Task<DbDataReader> ExecuteWithPrefixAsync(string prefix, string separator, IEnumerable<SqlValue> values, CancellationToken cancellationToken)
    {
        var command = CreateCommand(ReserveNames(prefix) + separator + original.CommandText, values);
        for (var index = 0; index < command.Parameters.Count; index++)
            command.Parameters[index].ParameterName = ReserveNames(command.Parameters[index].ParameterName);
        for (var index = 0; index < original.Parameters.Count; index++)
            command.Parameters.Add(((ICloneable)original.Parameters[index]).Clone());
        command.CommandTimeout = original.CommandTimeout;
        _copy = command;
        return command.ExecuteReaderAsync(cancellationToken);
    }
}
