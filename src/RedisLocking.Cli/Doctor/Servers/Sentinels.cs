using RedisLocking.Cli.Values;
using RedisLocking.Connections;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Cli.Doctor;

/// <summary>Checks that the Sentinels can fail over, and do so before leases with the default TTL are lost.</summary>
internal static class Sentinels
{
    /// <summary>What the user needs on a Sentinel. A test compares it with docs/redis.md.</summary>
    public const string Rules = "allchannels +@connection +psubscribe +sentinel|master +sentinel|replicas";

    // A lease of 30 s survives an outage of 19 s, and the election and the promotion take some seconds too.
    private static readonly TimeSpan LongestDownAfter = TimeSpan.FromSeconds(15);

    public static async Task<Verdict> CheckAsync(DoctorClient client, Survey survey)
    {
        if (client.Options.ServiceName is not { Length: > 0 } service)
            return Verdict.Skipped("The connection string names no Sentinels.");

        return Verdict.OfNodes(await Task.WhenAll(ConnectionText.Sentinels(client.Options).Select(async sentinel =>
        {
            var verdict = await client.VisitAsync<Verdict>(
                ConnectionText.OfSentinel(client.Options, sentinel),
                async server => await AskAsync(server, service, client, survey).WaitAsync(client.Timeout, client.Clock));
            return (EndPointText.Of(sentinel), verdict ?? Verdict.Warning(
                "The Sentinel does not answer, or does not know the service.",
                "Check that it runs, and that the user has +@connection there. Or remove it from the connection string."));
        })));
    }

    /// <param name="service">The fields of SENTINEL MASTER.</param>
    /// <param name="unreached">The servers that answer this machine, and that the Sentinel takes for down.</param>
    public static Verdict Check(IReadOnlyDictionary<string, string> service, IReadOnlyList<string> unreached)
    {
        var (count, quorum) = (Number("num-other-sentinels") + 1, Number("quorum"));
        var downAfter = TimeSpan.FromMilliseconds(Number("down-after-milliseconds"));
        return count < quorum ? Verdict.Warning($"A failover needs {quorum} Sentinels, but only {count} are known.", "Start the missing Sentinels.")
            : unreached.Count > 0 ? Verdict.Warning(
                $"The Sentinel gets no answer from {string.Join(", ", unreached)}, but this machine does. "
                + "A failover can fail, or promote a replica that lacks grants.",
                "Check the network and the login of the Sentinel. In Kubernetes, a pod reaches its own Service only if hairpin traffic is on.")
            : downAfter > LongestDownAfter ? Verdict.Warning(
                $"A failover begins after {DurationText.Format(downAfter)}. By its end, leases with the default TTL of 30s are lost.",
                "Set down-after-milliseconds to a few seconds, or use a longer TTL.")
            : Verdict.Ok($"{Sentence.Count((int)count, "Sentinel is", "Sentinels are")} known. A failover begins after {DurationText.Format(downAfter)}.");

        long Number(string field) => Node.Number(service.GetValueOrDefault(field)) ?? 0;
    }

    private static async Task<Verdict> AskAsync(IServer sentinel, string service, DoctorClient client, Survey survey)
    {
        try
        {
            var primary = (await sentinel.SentinelMasterAsync(service)).ToDictionary(StringComparer.Ordinal);
            var replicas = (await sentinel.SentinelReplicasAsync(service)).Select(fields => fields.ToDictionary(StringComparer.Ordinal));
            var down = replicas.Append(primary).Where(fields => fields.GetValueOrDefault("flags", "").Contains("s_down", StringComparison.Ordinal));
            return Check(primary, [.. survey.Answering.IntersectBy(down.Select(Node.EndPointOf), node => node.EndPoint).Select(node => node.Address)]);
        }
        catch (RedisServerException refusal) when (ServerErrors.IsMissingPermission(refusal))
        {
            return Verdict.Warning(
                "The user may not ask the Sentinel for the primary and its replicas.", $"On each Sentinel: ACL SETUSER {client.User} {Rules}");
        }
    }
}
