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
        foreach (var pod in chart.WorkloadPods)
        {
            var selector = Labels.Read(pod.Owner.Spec!["selector"]!["matchLabels"]);
            if (!Labels.Match(selector, pod.Labels))
                yield return $"{pod.Owner} does not select its own pods";
            foreach (var other in chart.SelectPods(selector).Where(other => other.Owner != pod.Owner))
                yield return $"{pod.Owner} selects {other}";
            foreach (var constraint in pod.Spec["topologySpreadConstraints"].Items())
            {
                if (!Labels.Match(GetMatchLabels(constraint["labelSelector"]), pod.Labels))
                    yield return $"{pod} is spread over {constraint.Text("topologyKey")} by labels that it does not have";
            }
        }
    }

    private static IEnumerable<string> CheckPodSelectors(RenderedChart chart)
    {
        var services = chart.OfKind("Service").Select(service => (service, Labels.Read(service.Spec!["selector"])));
        var budgets = chart.OfKind("PodDisruptionBudget").Select(budget => (budget, GetMatchLabels(budget.Spec!["selector"])));
        var policies = chart.OfKind("NetworkPolicy").Select(policy => (policy, GetMatchLabels(policy.Spec!["podSelector"])));
        foreach (var (owner, selector) in services.Concat(budgets).Concat(policies))
        {
            var templateCount = chart.SelectPods(selector).Count();
            if (selector.Count == 0 || templateCount != 1)
                yield return $"{owner} selects {templateCount} kinds of pods instead of one";
        }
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
        from statefulSet in chart.OfKind("StatefulSet")
        let serviceName = statefulSet.Spec.Text("serviceName")
        where chart.Find("Service", serviceName) is null
        select $"{statefulSet} has no Service {serviceName}";

    private static IEnumerable<string> CheckMonitors(RenderedChart chart) =>
        from monitor in chart.OfKind("ServiceMonitor")
        let serviceCount = GetMonitoredServices(chart, monitor).Count()
        where serviceCount != 1
        select $"{monitor} selects {serviceCount} Services instead of one";

    public static IEnumerable<KubeObject> GetMonitoredServices(RenderedChart chart, KubeObject monitor) =>
        chart.OfKind("Service").Where(service => Labels.Match(GetMatchLabels(monitor.Spec!["selector"]), service.MetadataLabels));

    private static IReadOnlyDictionary<string, string> GetMatchLabels(JsonNode? selector) => Labels.Read(selector?["matchLabels"]);
}
