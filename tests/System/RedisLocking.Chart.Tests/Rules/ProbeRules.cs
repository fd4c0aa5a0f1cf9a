using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Rules;

/// <summary>Checks that each long-running container has probes that use an open port and a path that the service handles.</summary>
internal static class ProbeRules
{
    private static readonly Dictionary<string, string[]> PathsByProbe = new()
    {
        ["startupProbe"] = ["/healthz"],
        ["livenessProbe"] = ["/healthz"],
        ["readinessProbe"] = ["/readyz"],
    };

    public static IEnumerable<string> Find(RenderedChart chart)
    {
        foreach (var container in chart.WorkloadPods.SelectMany(pod => pod.Containers))
        {
            foreach (var (name, paths) in PathsByProbe)
            {
                var probe = container.Json[name];
                var request = probe?["httpGet"];
                if (request is null)
                {
                    if (probe?["exec"] is null)
                        yield return $"{container} has no {name}";
                    continue;
                }

                if (!paths.Contains(request.Text("path")))
                    yield return $"the {name} of {container} requests {request.Text("path")}, which the service does not serve; use {string.Join(", ", paths)}";
                if (!container.Pod.HasPort(request["port"]!))
                    yield return $"the {name} of {container} uses port {request["port"]}, which is not open";
            }
        }
    }
}
