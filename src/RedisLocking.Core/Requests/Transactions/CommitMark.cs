using System.Globalization;

namespace RedisLocking.Core.Requests.Transactions;

/// <summary>Represents the row that an idempotent request adds to its first commit. The database rejects the writes of another request with its key.</summary>
/// <remarks>
/// A request that lets a retry run stores a <em>continuation</em> in the idempotency store. The retry adopts its <see cref="Id"/>, and can replace the
/// marks up to its token. The names contain the format version, so other versions never read these records. See docs/contributing/protocol.md.
/// </remarks>
/// <param name="databases">The fenced databases.</param>
/// <param name="key">The name of the request's record in the idempotency store.</param>
/// <param name="token">The fencing token of the key's lock.</param>
/// <param name="keepFor">The lifetime of the mark.</param>
/// <param name="continuation">The latest continuation of the key, or null if there is none.</param>
/// <param name="time">The clock that limits the wait of a concurrent write.</param>
internal sealed class CommitMark(
    ICommitMarkDatabase[] databases, LockName key, FencingToken token, TimeSpan keepFor, AnswerRecord? continuation, TimeProvider time)
{
    // The first write might be waiting for a row that the transaction of the other write has locked. A read after a failure has the same limit.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();

    // The latest write of each row. Concurrent transactions of the request use separate rows, because they would otherwise wait for each other.
    private readonly List<MarkedWrite> _writes = [];
    private long _token = token.Value;
    private long _replaceableToken = continuation?.Token.Value ?? 0;
    private int _writesWithToken;
    private bool _hasWaitTimedOut;

    /// <summary>Gets the mark of the idempotent request in the current async flow, or null if there is none.</summary>
    public static CommitMark? Current => RunningRequest.Find(static request => request.Mark is not null)?.Mark;

    public ReadOnlyMemory<byte> Id { get; } = continuation?.Request ?? Guid.NewGuid().ToByteArray();

    public TimeSpan KeepFor => keepFor;

    /// <summary>Gets a value indicating whether a previous request with the key might have started.</summary>
    public bool IsRetry { get; init; }

    /// <summary>Gets the text that separates the rows of one test from those of other tests, or null in an application.</summary>
    public string? NameSuffix { get; init; }

    /// <summary>Gets a value indicating whether the endpoint's fenced transaction stores the response, and therefore needs no mark.</summary>
    public bool IsEndpointFenced { get; init; }

    /// <summary>Gets or sets a value indicating whether the request has sent a command through a fenced context.</summary>
    public bool HasUsedDatabase { get; set; }

    /// <summary>Gets a value indicating whether the database has the mark of another request with the key.</summary>
    public bool IsRejected { get; private set; }

    /// <summary>Gets a value indicating whether a commit of the mark was confirmed. Otherwise, only the database knows the outcome.</summary>
    public bool IsCommitted => HasWrite(static write => write.IsCommitted);

    // The highest token of a mark that this request has sent or can replace.
    private long LatestOwnToken => _writesWithToken > 0 ? _token : _replaceableToken;

    public static LockName GetContinuationName(LockName key) => new($"{key.Value}:continuation-v1");

    /// <summary>Returns the row that a write must store, or null if the mark is already committed.</summary>
    /// <remarks>A concurrent write waits for the write of the first row, because only that row shows whether another request has committed.</remarks>
    public async ValueTask<MarkRow?> AddWriteAsync(MarkedWrite write, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task first;
            lock (_gate)
            {
                first = _writes.Count > 0 ? _writes[0].Completion : Task.CompletedTask;
                if (first.IsCompleted || _hasWaitTimedOut || IsCommitted)
                    return AddWrite_NeedsLock(write);
            }

            await first.WaitAsync(MaxWait, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            _hasWaitTimedOut |= !first.IsCompleted;
        }
    }

    /// <summary>Sets <see cref="IsRejected"/>, and returns the exception for the write.</summary>
    public LockLostException Reject()
    {
        IsRejected = true;
        return new LockLostException(key, "The write was rejected because another request with the same idempotency key has already committed.");
    }

    /// <summary>Reports that a write has stored the mark without changing any data. Returns false if another write depends on that mark.</summary>
    /// <remarks>The mark becomes replaceable, and later writes use the next token. Fencing tokens follow a clock, so no request has that one.</remarks>
    public bool TryMakeReplaceable()
    {
        lock (_gate)
        {
            _writesWithToken--;
            if (_writesWithToken > 0)
                return false;

            _replaceableToken = _token;
            _token++;
            return true;
        }
    }

    /// <summary>Returns the continuation of a request that has no response to store, or null if a retry must not replace any of its marks.</summary>
    /// <param name="requestsRetry">Whether the request has asked for a retry, even if it has committed.</param>
    public AnswerToKeep? CreateContinuation(bool requestsRetry)
    {
        var replaceableToken = requestsRetry ? LatestOwnToken : _replaceableToken;
        return replaceableToken < token.Value ? null : new AnswerToKeep(GetContinuationName(key), new FencingToken(replaceableToken), Id, Id, keepFor);
    }

    /// <summary>Sets <see cref="IsRejected"/> if a database has the mark of another request. A failed read is ignored, because writes check again.</summary>
    public async Task CheckDatabasesAsync(CancellationToken cancellationToken)
    {
        // The database has accepted this request's mark, and reading it could wait for the request's own transaction.
        if (HasWrite(static write => write.IsCommitted || write.IsOpen))
            return;

        foreach (var database in databases)
        {
            var found = await TryReadAsync(database, cancellationToken).ConfigureAwait(false);
            IsRejected |= found is not null && !IsOwn(found);
        }

        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Returns whether the mark is committed, and reads it if the outcome of a write is unknown. If that read fails, returns false.</summary>
    public async Task<bool> ConfirmCommitAsync()
    {
        if (IsCommitted || _writesWithToken == 0 || HasWrite(static write => write.IsOpen))
            return IsCommitted;

        using var timeout = new CancellationTokenSource(MaxWait, time);
        foreach (var database in databases)
        {
            var found = await TryReadAsync(database, timeout.Token).ConfigureAwait(false);
            if (found is not null && found.IsOf(Id) && found.Token.Value == _token)
                return true;
        }

        return false;
    }

    /// <summary>
    /// Stores a mark without a write, so that a paused request with the key can't commit later. Sets <see cref="IsRejected"/> if one has committed.
    /// </summary>
    /// <remarks>Other failures than a timeout are ignored, because a separate scope can't reach every tenant's database.</remarks>
    /// <exception cref="LockUnavailableException">The paused request might have an open transaction.</exception>
    public async Task ExcludeOtherRequestsAsync()
    {
        if (HasWrite(static write => write.IsCommitted || write.IsOpen))
            return;

        // With a new ID, the row replaces no mark, not even that of a paused request that has adopted the same continuation.
        var newId = Guid.NewGuid().ToByteArray();
        foreach (var database in databases)
        {
            var add = database.GetOrAddMarkAsync(GetRowName(0), token, newId, keepFor);
            await ((Task)add).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (add.Exception?.InnerException is LockUnavailableException { InnerException: { } cause } outage && database.IsTimeout(cause))
                throw outage;

            var found = add.IsCompletedSuccessfully ? await add.ConfigureAwait(false) : null;
            IsRejected |= found is not null && !found.IsOf(newId) && !IsOwn(found);
        }
    }

    /// <summary>Returns whether a retry might have failed because it waited for the open transaction of a previous request.</summary>
    public bool MayBeBlocked(Exception failure) => IsRetry && !IsCommitted && Array.Exists(databases, database => database.IsTimeout(failure));

    private MarkRow? AddWrite_NeedsLock(MarkedWrite write)
    {
        if (IsRejected)
            throw Reject();

        var index = _writes.FindIndex(other => write.Transaction?.Equals(other.Transaction) is true && other.IsOpen);
        if (index < 0)
            index = _writes.TakeWhile(static other => other.IsOpen).Count();

        // A retry reads only the first row, so another row can't substitute for it.
        var isCommitted = index == 0 ? _writes is [{ IsCommitted: true }, ..] : IsCommitted;
        if (isCommitted)
            return null;

        if (index == _writes.Count)
            _writes.Add(write);
        _writes[index] = write;
        _writesWithToken++;
        return new MarkRow(GetRowName(index), _token, _replaceableToken);
    }

    private async Task<AnswerRecord?> TryReadAsync(ICommitMarkDatabase database, CancellationToken cancellationToken)
    {
        var read = database.FindMarkAsync(GetRowName(0), cancellationToken);
        await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return read.IsCompletedSuccessfully ? await read.ConfigureAwait(false) : null;
    }

    private bool IsOwn(AnswerRecord row) => row.IsOf(Id) && row.Token.Value <= LatestOwnToken;

    private LockName GetRowName(int index) => new(string.Create(CultureInfo.InvariantCulture, $"{key.Value}:mark-v1:{index}{NameSuffix}"));

    private bool HasWrite(Predicate<MarkedWrite> matches)
    {
        lock (_gate)
            return _writes.Exists(matches);
    }
}

/// <summary>Represents a row of a <see cref="CommitMark"/>. It can replace a row that has the same ID, and at most the replaceable token.</summary>
internal sealed record MarkRow(LockName Name, long Token, long ReplaceableToken);

/// <summary>Represents a database that stores commit marks.</summary>
internal interface ICommitMarkDatabase
{
    /// <summary>Returns the row, whose <see cref="AnswerRecord.Request"/> is a <see cref="CommitMark.Id"/>, or null if there is none.</summary>
    Task<AnswerRecord?> FindMarkAsync(LockName name, CancellationToken cancellationToken);

    /// <summary>Commits the row unless it exists, and returns the stored row. Waits for an open transaction that has written it.</summary>
    Task<AnswerRecord> GetOrAddMarkAsync(LockName name, FencingToken token, ReadOnlyMemory<byte> id, TimeSpan keepFor);

    /// <summary>Returns whether a statement has failed because it waited too long.</summary>
    bool IsTimeout(Exception failure);
}
