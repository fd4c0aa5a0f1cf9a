using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Rules;

/// <summary>Checks the Kubernetes "restricted" Pod Security Standard and some additional requirements.</summary>
internal static class SecurityRules
{
    private static readonly (string Description, Func<Container, bool> IsSatisfied)[] Rules =
    [
        ("runs as a non-root user", c => HasValue(c.Pod.Spec["securityContext"]?["runAsNonRoot"], true)
            && c.Pod.Spec["securityContext"].Text("runAsUser") != "0"),
        ("has a seccomp profile", c => c.Pod.Spec["securityContext"]?["seccompProfile"].Text("type") is "RuntimeDefault" or "Localhost"),
        ("has a read-only root file system", c => HasValue(c.Json["securityContext"]?["readOnlyRootFilesystem"], true)),
        ("cannot escalate privileges", c => HasValue(c.Json["securityContext"]?["allowPrivilegeEscalation"], false)),
        ("has no capabilities",
            c => c.Json["securityContext"]?["capabilities"]?["drop"].Items().Select(drop => drop.ToString()).SequenceEqual(["ALL"]) == true),
        ("has no service account token", c => HasValue(c.Pod.Spec["automountServiceAccountToken"], false)),
        ("has a memory limit", c => c.Json["resources"]?["limits"].Text("memory") is not null),
        ("has resource requests", c => c.Json["resources"]?["requests"].Text("memory") is not null && c.Json["resources"]?["requests"].Text("cpu") is not null),
        ("uses a pinned image", c => c.Json.Text("image") is { } image && IsPinned(image)),
    ];

    public static IEnumerable<string> Find(RenderedChart chart) =>
        from container in chart.Pods.SelectMany(pod => pod.Containers)
        from rule in Rules
        where !rule.IsSatisfied(container)
        select $"violated rule: {container} {rule.Description}";

    private static bool IsPinned(string image)
    {
        var hasDigest = image.Contains("@sha256:");
        var hasTag = image.LastIndexOf(':') > image.LastIndexOf('/');
        return hasDigest || (hasTag && !image.EndsWith(":latest", StringComparison.Ordinal));
    }

    private static bool HasValue(JsonNode? node, bool expected) => node?.GetValue<bool>() == expected;
}
