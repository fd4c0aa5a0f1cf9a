using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Server;

/// <summary>Resolves a container's environment variables as the kubelet does.</summary>
internal static class ContainerEnvironment
{
    /// <summary>Returns the resolved variables.</summary>
    /// <param name="chart">The chart that contains the Secrets.</param>
    /// <param name="container">The container.</param>
    /// <param name="existing">The values of Secrets that exist before the installation, keyed by <c>secret/key</c>.</param>
    public static Dictionary<string, string> Read(RenderedChart chart, Container container, IReadOnlyDictionary<string, string> existing)
    {
        var environment = new Dictionary<string, string>();
        foreach (var variable in container.Environment)
        {
            var value = variable["valueFrom"]?["secretKeyRef"] is { } secret
                ? chart.Find("Secret", secret.Text("name"))?.Data[secret.Text("key")!] ?? existing[$"{secret.Text("name")}/{secret.Text("key")}"]
                : environment.Aggregate(variable.Text("value")!, (text, above) => text.Replace($"$({above.Key})", above.Value));
            environment.Add(variable.Text("name")!, value);
        }
        return environment;
    }
}
