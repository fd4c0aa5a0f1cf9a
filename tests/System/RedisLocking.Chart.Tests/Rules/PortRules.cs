using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Rules;

/// <summary>Checks that every referenced port is open in the target container, and that no pod opens a port twice.</summary>
internal static class PortRules
{
    public static IEnumerable<string> Find(RenderedChart chart) =>
        [.. CheckDuplicates(chart), .. CheckServices(chart), .. CheckIngresses(chart), .. CheckMonitors(chart), .. CheckPolicies(chart)];

    private static IEnumerable<string> CheckDuplicates(RenderedChart chart) =>
        from pod in chart.Pods
        from port in pod.Containers.SelectMany(container => container.Ports).GroupBy(port => port.Text("containerPort"))
        where port.Count() > 1
        select $"{pod} opens port {port.Key} twice";

    private static IEnumerable<string> CheckServices(RenderedChart chart) =>
        from service in chart.OfKind("Service")
        from port in service.Spec!["ports"].Items()
        from pod in chart.SelectPods(Labels.Read(service.Spec!["selector"]))
        where !pod.HasPort(port["targetPort"]!)
        select $"{service} sends to port {port["targetPort"]}, which {pod} does not open";

    private static IEnumerable<string> CheckIngresses(RenderedChart chart) =>
        from ingress in chart.OfKind("Ingress")
        from path in ingress.Spec!["rules"].Items().SelectMany(rule => rule["http"]!["paths"].Items())
        let backend = path["backend"]!["service"]
        where !HasPort(chart.Find("Service", backend.Text("name")), backend!["port"].Text("name"))
        select $"{ingress} sends to {backend!.ToJsonString()}, which does not exist";

    private static IEnumerable<string> CheckMonitors(RenderedChart chart) =>
        from monitor in chart.OfKind("ServiceMonitor")
        from endpoint in monitor.Spec!["endpoints"].Items()
        from service in SelectorRules.GetMonitoredServices(chart, monitor)
        where !HasPort(service, endpoint.Text("port"))
        select $"{monitor} reads port {endpoint.Text("port")}, which {service} does not have";

    private static IEnumerable<string> CheckPolicies(RenderedChart chart) =>
        from policy in chart.OfKind("NetworkPolicy")
        from port in policy.Spec!["ingress"].Items().SelectMany(rule => rule["ports"].Items())
        from pod in chart.SelectPods(Labels.Read(policy.Spec!["podSelector"]!["matchLabels"]))
        where !pod.HasPort(port["port"]!)
        select $"{policy} allows ingress to port {port["port"]}, which {pod} does not open";

    private static bool HasPort(KubeObject? service, string? port) =>
        service is not null && service.Spec!["ports"].Items().Any(candidate => candidate.Text("name") == port);
}
