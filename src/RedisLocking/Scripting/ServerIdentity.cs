using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Passes the server's identity to <c>Scripting/member.lua</c> if scripts aren't allowed to call <c>INFO</c>. That script checks whether the server
/// is a member, which means that it hasn't been restarted or promoted since it was admitted. The server can restart or be promoted between the
/// <c>INFO</c> command and the script, and the script would then wrongly treat it as a member. <c>INFO</c> is therefore read again after the script,
/// and the script's reply is accepted only if the identity is unchanged.
/// </summary>
internal sealed class ServerIdentity
{
    private const string RunIdField = "run_id:";

    private static readonly string[] IdentityFields = [RunIdField, "master_replid:", "master_replid2:"];

    private readonly ScriptRunner _runner;

    // Each request is the deadline of its caller, and each reply is the server's identity.
    private readonly RequestCoalescer<TimeSpan, string> _reads;
    private volatile bool _isReadByClient;

    public ServerIdentity(ScriptRunner runner)
    {
        _runner = runner;
        _reads = new(maxRequests: int.MaxValue, (server, deadlines) =>
        {
            var sharedRead = QueryIdentityAsync(server, deadlines.Max());
            return Enumerable.Repeat(sharedRead, deadlines.Count);
        });
    }

    /// <summary>
    /// Gets a value indicating whether the client reads <c>INFO</c>, because a script wasn't allowed to. In that case, an acquisition whose reply was
    /// lost can't be verified and must not be used.
    /// </summary>
    public bool IsReadByClient => _isReadByClient;

    /// <summary>Runs a script that checks whether its server is a member.</summary>
    /// <param name="client">The client.</param>
    /// <param name="key">One of the script's keys.</param>
    /// <param name="arguments">The script's arguments.</param>
    /// <param name="send">Sends the script with the given arguments.</param>
    /// <param name="deadline">The deadline.</param>
    public async Task<RedisResult> RunAsync(
        IConnectionMultiplexer client, RedisKey key, RedisValue[] arguments, Func<RedisValue[], Task<RedisResult>> send, TimeSpan deadline)
    {
        try
        {
            if (!_isReadByClient)
                return await send(arguments).ConfigureAwait(false);
        }
        catch (RedisServerException error) when (ServerErrors.NeedsServerIdentity(error))
        {
            _isReadByClient = true;
        }

        var identity = await ReadAsync(client, key, deadline).ConfigureAwait(false);
        _runner.ThrowIfLate(_runner.Clock.Now, deadline);
        var reply = await send([.. arguments, identity]).ConfigureAwait(false);
        var identityAfter = await ReadAfterScriptAsync(client, key, deadline).ConfigureAwait(false);
        if (identityAfter != identity)
            throw new StoreFailure("the server was restarted or promoted during the call", mayHaveRun: true, innerException: null);
        return reply;
    }

    // The script has already run, so errors are wrapped. The runner would otherwise treat them as a rejection and retry the script.
    private async Task<string> ReadAfterScriptAsync(IConnectionMultiplexer client, RedisKey key, TimeSpan deadline)
    {
        try
        {
            return await ReadAsync(client, key, deadline).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            throw new StoreFailure(ServerErrors.ToFailure(error).Message, mayHaveRun: true, error);
        }
    }

    private async Task<string> ReadAsync(IConnectionMultiplexer client, RedisKey key, TimeSpan deadline)
    {
        var primary = await _runner.WaitForReplyAsync(PrimaryLookup.FindAsync(client, key), deadline).ConfigureAwait(false);
        return await _runner.WaitForReplyAsync(_reads.JoinAsync(primary, deadline), deadline).ConfigureAwait(false);
    }

    /// <summary>Returns the identity of a server, such as <c>run_id:1a2b… master_replid:3c4d… master_replid2:0000…</c>.</summary>
    private async Task<string> QueryIdentityAsync(IServer server, TimeSpan deadline)
    {
        var reading = Task.WhenAll(server.ExecuteAsync("INFO", "server"), server.ExecuteAsync("INFO", "replication"));
        var sections = await _runner.WaitForReplyAsync(reading, deadline).ConfigureAwait(false);
        var lines = sections.SelectMany(section => section.ToString().Split('\n', StringSplitOptions.TrimEntries)).ToList();
        var identityLines = IdentityFields.Select(field => lines.Find(line => line.StartsWith(field, StringComparison.Ordinal)));
        var identity = string.Join(' ', identityLines);

        // A proxy might return a run ID of all zeros, which would never change.
        var runIdLine = identity.Split(' ')[0];
        var hasRunId = runIdLine.Length > 0 && runIdLine.AsSpan(RunIdField.Length).ContainsAnyExcept('0');
        if (hasRunId)
            return identity;

        const string reason = "INFO has no run_id on this server, so RestartHoldOff and a quorum cannot detect its restarts";
        throw new StoreFailure(reason, mayHaveRun: false, innerException: null) { IsPermanent = true };
    }
}
