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
            return [];

        return [.. CheckDirections(chart, policies), .. CheckRedisAccess(chart, policies)];
    }

    private static IEnumerable<string> CheckDirections(RenderedChart chart, List<KubeObject> policies)
    {
        foreach (var pod in chart.WorkloadPods)
        {
            var directions = policies
                .Where(policy => AppliesTo(policy, pod))
                .SelectMany(policy => policy.Spec!["policyTypes"].Items())
                .Select(type => type.ToString())
                .Distinct();
            if (!directions.Order().SequenceEqual(["Egress", "Ingress"]))
                yield return $"no NetworkPolicy restricts both ingress and egress for {pod}";
        }
    }

    private static IEnumerable<string> CheckRedisAccess(RenderedChart chart, List<KubeObject> policies)
    {
        foreach (var redis in chart.OfKind("StatefulSet").Select(set => PodTemplate.From(set)!))
        {
            var servicePods = chart.OfKind("Deployment")
                .Select(deployment => PodTemplate.From(deployment)!)
                .Where(pod => pod.Labels[InstallationLabel] == redis.Labels[InstallationLabel]);

            // Replicated Redis pods also connect to each other.
            var isReplicated = redis.LabelsOfEachPod.Count() > 1;
            var clients = isReplicated ? servicePods.Append(redis) : servicePods;
            foreach (var client in clients)
            {
                if (!AllowsEgress(policies, client, redis))
                    yield return $"{client} may not reach {redis}";
                if (!AllowsIngress(policies, client, redis))
                    yield return $"{redis} may not be reached by {client}";
            }
        }
    }

    private static bool AppliesTo(KubeObject policy, PodTemplate pod) => Labels.Match(Labels.Read(policy.Spec!["podSelector"]!["matchLabels"]), pod.Labels);

    private static bool AllowsEgress(List<KubeObject> policies, PodTemplate client, PodTemplate listener) =>
        GetRules(policies, client, "egress").Any(rule => OpensAllPorts(rule, listener) && rule["to"].Items().Any(peer => Selects(peer, listener)));

    private static bool AllowsIngress(List<KubeObject> policies, PodTemplate client, PodTemplate listener) =>
        GetRules(policies, listener, "ingress").Any(rule => OpensAllPorts(rule, listener) && rule["from"].Items().Any(peer => Selects(peer, client)));

    private static IEnumerable<JsonNode> GetRules(List<KubeObject> policies, PodTemplate pod, string direction) =>
        policies.Where(policy => AppliesTo(policy, pod)).SelectMany(policy => policy.Spec![direction].Items());

    private static bool OpensAllPorts(JsonNode rule, PodTemplate listener) =>
        listener.Containers.SelectMany(container => container.Ports)
            .All(containerPort => rule["ports"].Items().Any(port => IsSamePort(port, containerPort)));

    private static bool IsSamePort(JsonNode rulePort, JsonNode containerPort) =>
        rulePort.Text("port") == containerPort.Text("name") || rulePort.Text("port") == containerPort.Text("containerPort");

    private static bool Selects(JsonNode peer, PodTemplate pod)
    {
        var selector = Labels.Read(peer["podSelector"]?["matchLabels"]);
        return selector.Count > 0 && Labels.Match(selector, pod.Labels);
    }
}
