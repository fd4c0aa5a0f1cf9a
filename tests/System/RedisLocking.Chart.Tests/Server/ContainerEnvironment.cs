using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Server;

/// <summary>Resolves a container's environment variables as the kubelet does.</summary>
internal static class ContainerEnvironment
{
    /// <summary>Returns the resolved variables.</summary>
    /// <param name="chart">The chart that contains the Secrets.</param>
    /// <param name="container">The container.</param>
    /// <param name="existingSecrets">The values of Secrets that exist before the installation, keyed by <c>secret/key</c>.</param>
    public static Dictionary<string, string> Read(RenderedChart chart, Container container, IReadOnlyDictionary<string, string> existingSecrets)
    {
        var environment = new Dictionary<string, string>();
        foreach (var variable in container.Environment)
        {
            var value = variable["valueFrom"]?["secretKeyRef"] is { } secret ? ReadSecret(secret) : Expand(variable.Text("value")!);
            environment.Add(variable.Text("name")!, value);
        }
        return environment;

        string ReadSecret(JsonNode reference)
        {
            var name = reference.Text("name");
            var key = reference.Text("key")!;
            return chart.Find("Secret", name)?.Data[key] ?? existingSecrets[$"{name}/{key}"];
        }

        // Replaces each $(NAME) with the value of a variable that is defined above the current one.
        string Expand(string template) => environment.Aggregate(template, (text, previous) => text.Replace($"$({previous.Key})", previous.Value));
    }
}
