using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Rules;

/// <summary>Checks the Kubernetes "restricted" Pod Security Standard and some additional requirements.</summary>
internal static class SecurityRules
{
    private static readonly (string Description, Func<Container, bool> IsSatisfied)[] Rules =
    [
        ("runs as a non-root user", RunsAsNonRoot),
        ("has a seccomp profile", HasSeccompProfile),
        ("has a read-only root file system", container => HasValue(container.Json["securityContext"]?["readOnlyRootFilesystem"], expected: true)),
        ("cannot escalate privileges", container => HasValue(container.Json["securityContext"]?["allowPrivilegeEscalation"], expected: false)),
        ("has no capabilities", DropsAllCapabilities),
        ("has no service account token", container => HasValue(container.Pod.Spec["automountServiceAccountToken"], expected: false)),
        ("has a memory limit", container => container.Json["resources"]?["limits"].Text("memory") is not null),
        ("has resource requests", HasResourceRequests),
        ("uses a pinned image", container => container.Json.Text("image") is { } image && IsPinned(image)),
    ];

    public static IEnumerable<string> Find(RenderedChart chart) =>
        from container in chart.Pods.SelectMany(pod => pod.Containers)
        from rule in Rules
        where !rule.IsSatisfied(container)
        select $"violated rule: {container} {rule.Description}";

    private static bool RunsAsNonRoot(Container container)
    {
        var securityContext = container.Pod.Spec["securityContext"];
        return HasValue(securityContext?["runAsNonRoot"], expected: true) && securityContext.Text("runAsUser") != "0";
    }

    private static bool HasSeccompProfile(Container container)
    {
        var profile = container.Pod.Spec["securityContext"]?["seccompProfile"];
        return profile.Text("type") is "RuntimeDefault" or "Localhost";
    }

    private static bool DropsAllCapabilities(Container container)
    {
        var dropped = container.Json["securityContext"]?["capabilities"]?["drop"];
        return dropped.Items().Select(capability => capability.ToString()).SequenceEqual(["ALL"]);
    }

    private static bool HasResourceRequests(Container container)
    {
        var requests = container.Json["resources"]?["requests"];
        return requests.Text("memory") is not null && requests.Text("cpu") is not null;
    }

    private static bool IsPinned(string image)
    {
        var hasDigest = image.Contains("@sha256:");

        // A colon before the last slash belongs to the registry's port, as in registry.example:5000/locks.
        var hasTag = image.LastIndexOf(':') > image.LastIndexOf('/');
        return hasDigest || (hasTag && !image.EndsWith(":latest", StringComparison.Ordinal));
    }

    private static bool HasValue(JsonNode? node, bool expected) => node?.GetValue<bool>() == expected;
}
