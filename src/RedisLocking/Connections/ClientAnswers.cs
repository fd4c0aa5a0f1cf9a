using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Represents the result of probing a client's connections: one to each server, and one for pub/sub messages.</summary>
internal sealed class ClientAnswers
{
    private const string Messages = "messages";

    private readonly HashSet<string> _answered = new(StringComparer.Ordinal);
    private bool _areComplete;

    /// <summary>Gets the result for a client that couldn't be created.</summary>
    public static ClientAnswers None { get; } = new();

    /// <summary>Gets whether a server responded as a primary.</summary>
    public bool HavePrimary { get; private set; }

    /// <summary>Gets whether at least one server responded, but none as a primary.</summary>
    public bool AreOfReplicas => !HavePrimary && _answered.Any(static name => name != Messages);

    /// <inheritdoc cref="ClientView.MissesCluster"/>
    public bool MissCluster { get; private set; }

    /// <summary>
    /// Gets whether the client treats a primary as a replica, and therefore sends it no scripts. The client checks the role of a Cluster node
    /// that isn't in its connection string only once a minute.
    /// </summary>
    public bool MissPromotion { get; private set; }

    /// <summary>Gets whether the client has no problem that a new client could solve.</summary>
    public bool AreFlawless => _areComplete && HavePrimary && !IsViewWrong;

    private bool IsViewWrong => MissCluster || MissPromotion;

    /// <summary>Determines whether this client should replace the other one.</summary>
    public bool AreBetterThan(ClientAnswers other)
    {
        var hasOtherConnections = !_answered.IsSubsetOf(other._answered);
        var hasBetterView = other.IsViewWrong && !IsViewWrong;
        return HavePrimary && (!other.HavePrimary || hasOtherConnections || hasBetterView);
    }

    /// <summary>Concurrently pings each connection and queries the role of each server.</summary>
    public static Task<ClientAnswers> AskAsync(IConnectionMultiplexer client, MonotonicClock clock, CancellationToken cancellationToken) =>
        AskAsync(client, IsAnsweredAsync(() => client.GetSubscriber().PingAsync(), clock, cancellationToken), clock, cancellationToken);

    /// <summary>Probes only the connections to the servers. The pub/sub connection is skipped, because a ping would open it.</summary>
    public static Task<ClientAnswers> AskServersAsync(IConnectionMultiplexer client, MonotonicClock clock, CancellationToken cancellationToken) =>
        AskAsync(client, Task.FromResult(true), clock, cancellationToken);

    private static async Task<ClientAnswers> AskAsync(
        IConnectionMultiplexer client, Task<bool> messages, MonotonicClock clock, CancellationToken cancellationToken)
    {
        var servers = client.GetServers().Select(server => (
            Server: server,
            Ping: IsAnsweredAsync(() => server.PingAsync(), clock, cancellationToken),
            Role: ServerQuestion.IsPrimaryAsync(server, clock, cancellationToken))).ToList();
        var answers = new ClientAnswers();
        if (await messages.ConfigureAwait(false))
            answers._answered.Add(Messages);
        foreach (var (server, ping, role) in servers)
        {
            if (!await ping.ConfigureAwait(false))
                continue;
            answers._answered.Add(EndPointText.Of(server.EndPoint));
            var isPrimary = await role.ConfigureAwait(false);
            answers.HavePrimary |= isPrimary;
            answers.MissPromotion |= isPrimary && server.IsReplica;
        }

        answers._areComplete = answers._answered.Count > servers.Count;
        answers.MissCluster = ClientView.MissesCluster(client);
        return answers;
    }

    // An error reply also proves that the connection works. If the client itself rejects the command, a new client would reject it too.
    private static async Task<bool> IsAnsweredAsync(Func<Task<TimeSpan>> ping, MonotonicClock clock, CancellationToken cancellationToken) =>
        (await ServerQuestion.AskAsync(ping, clock, cancellationToken).ConfigureAwait(false)).Failure
            is null or RedisCommandException or (RedisException and not RedisConnectionException);
}
