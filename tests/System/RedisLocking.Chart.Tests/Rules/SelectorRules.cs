using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Rules;

/// <summary>Checks that each selector matches exactly the intended objects.</summary>
internal static class SelectorRules
{
    public static IEnumerable<string> Find(RenderedChart chart) =>
    [
        .. CheckWorkloads(chart),
        .. CheckPodSelectors(chart),
        .. CheckPeers(chart),
        .. CheckAutoscalers(chart),
        .. CheckStatefulSets(chart),
        .. CheckMonitors(chart),
    ];

    private static IEnumerable<string> CheckWorkloads(RenderedChart chart)
    {
        foreach (var pod in chart.Pods.Where(pod => pod.Owner.Kind != "Pod"))
        {
            var selector = Labels.Read(pod.Owner.Spec!["selector"]!["matchLabels"]);
            if (!Labels.Match(selector, pod.Labels))
                yield return $"{pod.Owner} does not select its own pods";
            foreach (var other in chart.SelectPods(selector).Where(other => other.Owner != pod.Owner))
                yield return $"{pod.Owner} selects {other}";
            foreach (var constraint in pod.Spec["topologySpreadConstraints"].Items().Where(c => !Labels.Match(GetMatchLabels(c["labelSelector"]), pod.Labels)))
                yield return $"{pod} is spread over {constraint.Text("topologyKey")} by labels that it does not have";
        }
    }

    private static IEnumerable<string> CheckPodSelectors(RenderedChart chart)
    {
        var selecting = chart.OfKind("Service").Select(o => (Owner: o, Selector: Labels.Read(o.Spec!["selector"])))
            .Concat(chart.OfKind("PodDisruptionBudget").Select(o => (Owner: o, Selector: GetMatchLabels(o.Spec!["selector"]))))
            .Concat(chart.OfKind("NetworkPolicy").Select(o => (Owner: o, Selector: GetMatchLabels(o.Spec!["podSelector"]))));
        return selecting.Where(s => s.Selector.Count == 0 || chart.SelectPods(s.Selector).Count() != 1)
            .Select(s => $"{s.Owner} selects {chart.SelectPods(s.Selector).Count()} kinds of pods instead of one");
    }

    /// <summary>Checks that each network peer that the chart generates matches one of its pods.</summary>
    private static IEnumerable<string> CheckPeers(RenderedChart chart) =>
        from policy in chart.OfKind("NetworkPolicy")
        from rule in policy.Spec!["ingress"].Items().Concat(policy.Spec["egress"].Items())
        from peer in rule["from"].Items().Concat(rule["to"].Items())
        let selector = GetMatchLabels(peer["podSelector"])
        where selector.ContainsKey("app.kubernetes.io/instance") && !chart.SelectPods(selector).Any()
        select $"{policy} refers to a peer that does not exist: {peer.ToJsonString()}";

    private static IEnumerable<string> CheckAutoscalers(RenderedChart chart) =>
        from autoscaler in chart.OfKind("HorizontalPodAutoscaler")
        let target = autoscaler.Spec!["scaleTargetRef"]
        let workload = chart.Find(target.Text("kind")!, target.Text("name"))
        where workload is null || workload.Spec!["replicas"] is not null
        select workload is null ? $"{autoscaler} has no target" : $"{workload} sets replicas, although {autoscaler} manages them";

    private static IEnumerable<string> CheckStatefulSets(RenderedChart chart) =>
        chart.OfKind("StatefulSet").Where(set => chart.Find("Service", set.Spec.Text("serviceName")) is null)
            .Select(set => $"{set} has no Service {set.Spec.Text("serviceName")}");

    private static IEnumerable<string> CheckMonitors(RenderedChart chart) =>
        chart.OfKind("ServiceMonitor").Where(monitor => GetMonitoredServices(chart, monitor).Count() != 1)
            .Select(monitor => $"{monitor} selects {GetMonitoredServices(chart, monitor).Count()} Services instead of one");

    public static IEnumerable<KubeObject> GetMonitoredServices(RenderedChart chart, KubeObject monitor) =>
        chart.OfKind("Service").Where(service => Labels.Match(GetMatchLabels(monitor.Spec!["selector"]), service.MetadataLabels));

    private static IReadOnlyDictionary<string, string> GetMatchLabels(JsonNode? selector) => Labels.Read(selector?["matchLabels"]);
}
