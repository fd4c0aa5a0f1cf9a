using System.Net;
using RedisLocking.Cli.Values;
using RedisLocking.Connections;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Cli.Doctor;

/// <summary>Checks that the Sentinels can perform a failover before leases with the default TTL are lost.</summary>
internal static class SentinelCheck
{
    /// <summary>The ACL rules that the user needs on a Sentinel. A test compares them with docs/operations/redis.md.</summary>
    public const string Rules = "allchannels +@connection +psubscribe +sentinel|master +sentinel|replicas";

    // The highest acceptable down-after-milliseconds. A lease with the default TTL of 30 seconds survives an outage of 19 seconds, and the Sentinels
    // need a few of those seconds to elect a leader and promote a replica.
    private static readonly TimeSpan MaxDownAfter = TimeSpan.FromSeconds(15);

    public static async Task<Verdict> CheckAsync(DoctorClient client, Topology topology)
    {
        if (client.Options.ServiceName is not { Length: > 0 } service)
            return Verdict.Skipped("The connection string specifies no Sentinels.");

        var sentinels = ClientOptions.GetSentinels(client.Options);
        var verdicts = await Task.WhenAll(sentinels.Select(CheckSentinelAsync));
        return Verdict.Combine(verdicts);

        async Task<(string Address, Verdict Verdict)> CheckSentinelAsync(EndPoint sentinel)
        {
            var verdict = await client.QueryServerAsync<Verdict>(
                ClientOptions.ForSentinel(client.Options, sentinel),
                async server => await QueryAsync(server, service, client, topology).WaitAsync(client.Timeout, client.Clock));
            verdict ??= Verdict.Warning(
                "The Sentinel does not respond, or does not monitor the service.",
                "Check that it is running and that the user has +@connection there, or remove it from the connection string.");
            return (EndPointFormatter.Format(sentinel), verdict);
        }
    }

    /// <summary>Evaluates the state that one Sentinel reports.</summary>
    /// <param name="service">The fields of SENTINEL MASTER.</param>
    /// <param name="unreachable">The servers that respond to this machine, but that the Sentinel considers down.</param>
    public static Verdict Check(IReadOnlyDictionary<string, string> service, IReadOnlyList<string> unreachable)
    {
        var count = ReadNumber("num-other-sentinels") + 1;
        var quorum = ReadNumber("quorum");
        var downAfter = TimeSpan.FromMilliseconds(ReadNumber("down-after-milliseconds"));
        if (count < quorum)
            return Verdict.Warning($"A failover needs {quorum} Sentinels, but only {count} are known.", "Start the missing Sentinels.");
        if (unreachable.Count > 0)
        {
            return Verdict.Warning(
                $"The Sentinel gets no response from {string.Join(", ", unreachable)}, but this machine does. "
                + "A failover can fail, or promote a replica that lacks recent acquisitions.",
                "Check the Sentinel's network access and credentials. In Kubernetes, a pod can reach its own Service only if hairpin traffic is enabled.");
        }

        if (!service.ContainsKey("down-after-milliseconds"))
            return Verdict.Unknown("The Sentinel does not report when a failover starts.", "Use a TTL that is longer than a failover takes.");
        if (downAfter > MaxDownAfter)
        {
            return Verdict.Warning(
                $"A failover starts after {DurationText.Format(downAfter)}. By the time it completes, leases with the default TTL of 30s are lost.",
                "Set down-after-milliseconds to a few seconds, or use a longer TTL.");
        }

        var subject = Sentence.FormatCount((int)count, "Sentinel is", "Sentinels are");
        return Verdict.Ok($"{subject} known. A failover starts after {DurationText.Format(downAfter)}.");

        long ReadNumber(string field) => Node.ParseNumber(service.GetValueOrDefault(field)) ?? 0;
    }

    private static async Task<Verdict> QueryAsync(IServer sentinel, string service, DoctorClient client, Topology topology)
    {
        try
        {
            var primaryFields = await sentinel.SentinelMasterAsync(service);
            var primary = primaryFields.ToDictionary(StringComparer.Ordinal);
            var replicaFields = await sentinel.SentinelReplicasAsync(service);
            var downEndPoints = replicaFields
                .Select(fields => fields.ToDictionary(StringComparer.Ordinal))
                .Append(primary)
                .Where(fields => fields.GetValueOrDefault("flags", "").Contains("s_down", StringComparison.Ordinal))
                .Select(Node.ParseEndPoint);
            var unreachable = topology.Responding
                .IntersectBy(downEndPoints, node => node.EndPoint)
                .Select(node => node.Address);
            return Check(primary, [.. unreachable]);
        }
        catch (RedisServerException rejection) when (ServerErrors.IsMissingPermission(rejection))
        {
            return Verdict.Warning(
                "The user is not allowed to query the Sentinel for the primary and its replicas.",
                $"On each Sentinel: ACL SETUSER {client.SentinelUser} {Rules}");
        }
    }
}
