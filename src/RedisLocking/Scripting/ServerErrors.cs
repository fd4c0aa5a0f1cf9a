using System.Globalization;
using System.Text.RegularExpressions;
using RedisLocking.Connections;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Classifies the failures of calls. If a script returned an error, it has changed nothing, because all scripts read before they write.
/// </summary>
internal static partial class ServerErrors
{
    // The errors of our scripts if a key has an unexpected value. For the lock itself, the text continues a sentence after its name. For any
    // other key, it is a whole sentence.
    private const string OfLock = "LOCK ";
    private const string OtherKind = "LOCK KIND ";
    private const string HeldOff = "HELDOFF ";
    private const string OfSession = "SESSION ";
    private const string Layout = "LAYOUT ";
    private const string Identify = "IDENTIFY ";

    // The script was sent to a server that cannot run it.
    private static readonly string[] ElsewhereCodes = ["READONLY ", "MASTERDOWN ", "NOREPLICAS ", "CLUSTERDOWN ", "MOVED ", "ASK "];

    // The server will accept the script later. LOADING must not start a search for the primary: the client sends PING during the search, and
    // closes the connection if the reply is LOADING.
    private static readonly string[] BusyCodes = ["TRYAGAIN ", "BUSY ", "LOADING "];

    // The client's own messages for a MOVED or an ASK that it could not follow.
    private static readonly string[] UnfollowedRedirects = ["Endpoint ", "Key has MOVED ", "The server redirected "];

    // In the answer to a command, and in the error of a script on Redis 6.0 to 7.0, and from 7.2 on.
    private static readonly string[] MissingPermission = ["NOPERM", "The user executing the script can't", "ACL failure in script"];

    // For a command that scripts must not use. Redis itself allows all of ours.
    private const string NotInScripts = "not allowed from script";

    private static readonly string[] NoSuchCommand = [NotInScripts, "unknown command", "unknown subcommand", "unknown Redis command"];

    // The client's message for a node that it still treats as a replica, although another node has just named it as the owner of the slot.
    private const string ForPrimaries = "Command cannot be issued to a ";

    // Our own client is disposed only after it has been replaced, so the next call works.
    private const string DisposedClient =
        "the Redis client has been disposed. If it is the application's, do not replace it, because RedisLocking keeps the first one that it got. "
        + "Or set ConnectionString, with which RedisLocking has a client of its own";

    /// <summary>Why a call has no answer at its deadline.</summary>
    public static string NoAnswer => ThreadPoolProbe.Starvation ?? "Redis did not answer in time";

    public static bool IsUnknownScript(Exception error) => error is RedisServerException && Begins(error, "NOSCRIPT");

    /// <summary>
    /// Whether the server has refused a call because its keys are in several hash slots. The client's own refusal does not count: it
    /// also comes for Twemproxy, which has another hash, and would put a lock and its counter on different servers.
    /// </summary>
    public static bool IsCrossSlot(Exception error) => error is RedisServerException && error.Message.Contains("CROSSSLOT", StringComparison.Ordinal);

    public static bool IsMissingPermission(Exception error) => error is RedisServerException && IsMissingPermission(error.Message);

    /// <summary>Whether the server does not allow a command: to this user, in scripts, or at all.</summary>
    public static bool IsRefusedCommand(string error) => IsMissingPermission(error) || NoSuchCommand.Any(words => error.Contains(words, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether the server has refused a key because it is not in KEYS of the script.</summary>
    public static bool IsUndeclaredKey(string error) => error.Contains("accessing undeclared key", StringComparison.Ordinal);

    /// <summary>Whether a script may not call <c>INFO</c>, and asks its caller for the result. It has changed nothing.</summary>
    public static bool AsksForIdentity(Exception error) => error is RedisServerException && Begins(error, Identify);

    /// <summary>For how long the server still grants nothing. Null if that is not the error.</summary>
    public static TimeSpan? HeldOffFor(string error) =>
        error.StartsWith(HeldOff, StringComparison.Ordinal) && long.TryParse(error.AsSpan(HeldOff.Length), CultureInfo.InvariantCulture, out var milliseconds)
            ? TimeSpan.FromMilliseconds(milliseconds)
            : null;

    /// <summary>Whether the script was not run but may run soon: the server is loading its data, moving a slot or not a primary, or there is no connection.</summary>
    public static bool IsPassing(Exception error) =>
        IsElsewhere(error) || (error is RedisServerException && BusyCodes.Any(code => Says(error, code)));

    /// <summary>Whether the script was not run and another server may run it: one that was promoted, or that now has the slot.</summary>
    public static bool IsElsewhere(Exception error) => error switch
    {
        RedisServerException => ElsewhereCodes.Any(code => Says(error, code)) || IsUnfollowedRedirect(error),
        NoPrimaryException => true,
        RedisCommandException => Begins(error, ForPrimaries),
        RedisConnectionException { InnerException: RedisCommandException refused } => Begins(refused, ForPrimaries),
        RedisConnectionException { FailureType: ConnectionFailureType.UnableToResolvePhysicalConnection } => true,
        RedisConnectionException { FailureType: ConnectionFailureType.UnableToConnect } => IsUnfollowedRedirect(error),
        _ => false,
    };

    /// <summary>
    /// The failure for any exception of a call. Only a refusal by the server or the client proves that the call has not run. When client
    /// 2.x is closed, it cancels calls that it has sent, or fails them with the exceptions of its pipes and sockets.
    /// </summary>
    public static StoreFailure ToFailure(Exception error, RedisScript? script = null) => error switch
    {
        StoreFailure failure => failure,
        NoPrimaryException => new StoreFailure(error.Message, mayHaveRun: false, error),
        RedisServerException => new StoreFailure(Explain(error, script), mayHaveRun: false, error)
        {
            LockProblem = RestOfLock(error.Message),
            IsOtherKind = Begins(error, OtherKind),
            IsSessionOver = Begins(error, OfSession),
            IsPermanent = !IsPassing(error),
        },
        RedisCommandException => new StoreFailure(Explain(error), mayHaveRun: false, error) { IsPermanent = !IsPassing(error) },
        TimeoutException => new StoreFailure(NoAnswer, mayHaveRun: true, error),
        ObjectDisposedException { Source: "StackExchange.Redis" } => new StoreFailure(DisposedClient, mayHaveRun: true, error),
        _ => new StoreFailure($"the connection to Redis broke before the answer ({error.Message})", mayHaveRun: true, error),
    };

    /// <summary>The failure for an error that a script has returned as a part of its answer.</summary>
    public static StoreFailure OfLayout(string error, RedisScript? script = null) =>
        new(Explain(error, script), mayHaveRun: false, innerException: null)
        {
            LockProblem = RestOfLock(error),
            IsOtherKind = error.StartsWith(OtherKind, StringComparison.Ordinal),
            IsPermanent = true,
        };

    /// <summary>The error for people, with advice if there is any. Lines of the script are named by their files.</summary>
    public static string Explain(Exception error, RedisScript? script = null) => error switch
    {
        NoPrimaryException => error.Message,
        RedisCommandException => $"the Redis client refused the call ({error.Message})",
        RedisConnectionException => $"there is no connection to Redis ({ExplainConnection(error.Message)})",
        _ => Explain(error.Message, script),
    };

    private static string Explain(string error, RedisScript? script = null)
    {
        if (error.StartsWith(Layout, StringComparison.Ordinal))
            return error[Layout.Length..];
        if (HeldOffFor(error) is { } left)
            return string.Create(CultureInfo.InvariantCulture, $"the server was started, emptied or promoted, and grants nothing for another {left.TotalSeconds:0.0} s, because earlier holders may still use their locks");
        if (error.StartsWith(OfSession, StringComparison.Ordinal))
            return "the session " + error[OfSession.Length..];
        if (RestOfLock(error) is { } rest)
            return "the lock " + rest;

        var advice =
            error.Contains("NOAUTH", StringComparison.Ordinal) ? "Redis asks for a password, and got none or a wrong one: set password=… in the connection string"
            : error.Contains("WRONGPASS", StringComparison.Ordinal) || error.Contains("invalid password", StringComparison.Ordinal) ? "Redis refused password=… of the connection string"
            : IsMissingPermission(error) ? $"the Redis user lacks a permission{(RejectedCommand.Find(error) is { } command ? $", +{command}" : "")} (docs/redis.md lists those that are needed)"
            : error.Contains(NotInScripts, StringComparison.Ordinal) ? $"this server allows no {RejectedCommand.Find(error)?.ToUpperInvariant() ?? "such command"} in scripts"
            : error.Contains("READONLY", StringComparison.Ordinal) ? "the server is a replica and takes no writes: connect to the primary, or to the Sentinels with serviceName=…"
            : error.Contains("NOREPLICAS", StringComparison.Ordinal) ? "the primary has fewer replicas than min-replicas-to-write and takes no writes"
            : OutOfMemory().IsMatch(error) ? "Redis has reached its maxmemory: raise it, or delete data that is no longer needed"
            : error.Contains("non deterministic commands", StringComparison.Ordinal) ? "Redis has the setting 'lua-replicate-commands no', with which no lock can be granted: set it to yes, the default"
            : error.Contains("MISCONF", StringComparison.Ordinal) ? "Redis cannot persist and refuses writes: check its disk and its log"
            : null;
        var answer = ScriptLine().Replace(error, place => script?.GetSourceLocation(int.Parse(place.Groups["line"].ValueSpan, CultureInfo.InvariantCulture)) ?? place.Value);
        return advice is null ? $"Redis answered '{answer}'" : $"{advice}; Redis answered '{answer}'";
    }

    // The client's own text continues with lines about its buffers, or with the counters of its threads.
    private static string ExplainConnection(string error)
    {
        if (error.Contains("NOAUTH", StringComparison.Ordinal) || error.Contains("WRONGPASS", StringComparison.Ordinal))
            return Explain(ClientDetails().Replace(error, ""));

        var text = error[(error.IndexOf(';', StringComparison.Ordinal) + 1)..].Trim();
        if (IsMissingPermission(error))
            return RefusedLogin.RefusedHandshake;

        // At maxclients, Redis sends an error and closes the connection. The client often reports only that the socket was closed.
        var wasClosed = error.Contains(nameof(ConnectionFailureType.SocketClosed), StringComparison.Ordinal);
        var advice = wasClosed || error.Contains("max number of clients", StringComparison.Ordinal)
            ? "check that Redis is running and hasn't reached its maxclients limit"
            : "check that Redis is running, and that the host, port, and ssl option in the connection string are correct";
        return $"{ClientDetails().Replace(text, "")}; {advice}";
    }

    private static bool IsMissingPermission(string error) => MissingPermission.Any(words => error.Contains(words, StringComparison.Ordinal));

    private static string? RestOfLock(string error) =>
        error.StartsWith(OtherKind, StringComparison.Ordinal) ? error[OtherKind.Length..]
        : error.StartsWith(OfLock, StringComparison.Ordinal) ? error[OfLock.Length..]
        : null;

    private static bool IsUnfollowedRedirect(Exception error) => UnfollowedRedirects.Any(words => Begins(error, words));

    private static bool Begins(Exception error, string code) => error.Message.StartsWith(code, StringComparison.Ordinal);

    // Before version 7, Redis puts the place in the script before the error of a command, in different forms for redis.call and redis.pcall.
    private static bool Says(Exception error, string code) =>
        Begins(error, code)
        || ((Begins(error, "ERR Error running script") || Begins(error, "@user_script: ")) && error.Message.Contains(": -" + code, StringComparison.Ordinal));

    // Lua writes "user_script:12". Redis writes "@user_script:12", and before version 7 also "@user_script: 12".
    [GeneratedRegex(@"@?user_script: ?(?<line>[0-9]{1,6})\b", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ScriptLine();

    [GeneratedRegex(@"\bOOM\b", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex OutOfMemory();

    [GeneratedRegex(", (origin|mc): .*", RegexOptions.ExplicitCapture | RegexOptions.Singleline, Timeout.Infinite)]
    private static partial Regex ClientDetails();
}
