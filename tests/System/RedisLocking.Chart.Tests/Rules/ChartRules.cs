using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Rules;

/// <summary>Validates a rendered chart against the Kubernetes schemas and additional consistency rules.</summary>
internal static class ChartRules
{
    /// <summary>Returns a description of each violation.</summary>
    /// <param name="chart">The rendered chart.</param>
    /// <param name="existingSecrets">The keys of Secrets that exist before the installation, as <c>secret/key</c>.</param>
    public static IReadOnlyList<string> FindViolations(RenderedChart chart, params IReadOnlyCollection<string> existingSecrets) =>
    [
        .. chart.SchemaErrors,
        .. SelectorRules.Find(chart),
        .. PortRules.Find(chart),
        .. ProbeRules.Find(chart),
        .. VolumeRules.Find(chart),
        .. SecretRules.Find(chart, existingSecrets),
        .. EnvironmentRules.Find(chart),
        .. SecurityRules.Find(chart),
        .. NetworkRules.Find(chart),
    ];
}
