using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Rules;

/// <summary>
/// Checks that network policies, if present, cover every workload in both directions and let the service and replicas reach all Redis ports.
/// </summary>
internal static class NetworkRules
{
    // This label distinguishes the aliases when a parent chart includes this chart multiple times.
    private const string InstallationLabel = "app.kubernetes.io/name";

    public static IEnumerable<string> Find(RenderedChart chart)
    {
        var policies = chart.OfKind("NetworkPolicy").ToList();
        if (policies.Count == 0)
            yield break;

        foreach (var pod in chart.Pods.Where(pod => pod.Owner.Kind != "Pod"))
        {
            var directions = policies
                .Where(policy => AppliesTo(policy, pod))
                .SelectMany(policy => policy.Spec!["policyTypes"].Items())
                .Select(type => type.ToString())
                .Distinct();
            if (!directions.Order().SequenceEqual(["Egress", "Ingress"]))
                yield return $"no NetworkPolicy restricts both ingress and egress for {pod}";
        }

        foreach (var redis in chart.OfKind("StatefulSet").Select(set => PodTemplate.From(set)!))
        {
            var servers = chart.OfKind("Deployment")
                .Select(set => PodTemplate.From(set)!)
                .Where(server => server.Labels[InstallationLabel] == redis.Labels[InstallationLabel]);
            foreach (var server in redis.LabelsOfEachPod.Count() > 1 ? servers.Append(redis) : servers)
            {
                if (!Allows(policies, server, "egress", "to", redis, redis))
                    yield return $"{server} may not reach {redis}";
                if (!Allows(policies, redis, "ingress", "from", server, redis))
                    yield return $"{redis} may not be reached by {server}";
            }
        }
    }

    private static bool AppliesTo(KubeObject policy, PodTemplate pod) => Labels.Match(Labels.Read(policy.Spec!["podSelector"]!["matchLabels"]), pod.Labels);

    private static bool Allows(
        IEnumerable<KubeObject> policies, PodTemplate subject, string direction, string peersKey, PodTemplate peer, PodTemplate listener) =>
        policies.Where(policy => AppliesTo(policy, subject))
            .SelectMany(policy => policy.Spec![direction].Items())
            .Any(rule => OpensAllPorts(rule, listener) && rule[peersKey].Items().Any(candidate => Selects(candidate, peer)));

    private static bool OpensAllPorts(JsonNode rule, PodTemplate listener) =>
        listener.Containers.SelectMany(container => container.Ports)
            .All(containerPort => rule["ports"].Items().Any(port => IsSamePort(port, containerPort)));

    private static bool IsSamePort(JsonNode rulePort, JsonNode containerPort) =>
        rulePort.Text("port") == containerPort.Text("name") || rulePort.Text("port") == containerPort.Text("containerPort");

    private static bool Selects(JsonNode candidate, PodTemplate peer) =>
        Labels.Read(candidate["podSelector"]?["matchLabels"]) is { Count: > 0 } selector && Labels.Match(selector, peer.Labels);
}
