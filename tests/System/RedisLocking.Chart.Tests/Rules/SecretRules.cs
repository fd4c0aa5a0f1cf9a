using System.Text;
using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Rules;

/// <summary>Checks that every referenced Secret key exists, and that no secret value appears in another object.</summary>
internal static class SecretRules
{
    public static IEnumerable<string> Find(RenderedChart chart, IReadOnlyCollection<string> existingSecrets) =>
        [.. FindMissing(chart, existingSecrets), .. FindUnused(chart, existingSecrets), .. FindLeaked(chart)];

    private static IEnumerable<string> FindMissing(RenderedChart chart, IReadOnlyCollection<string> existingSecrets)
    {
        var renderedSecrets = chart.OfKind("Secret").SelectMany(secret => secret.Data.Keys.Select(key => $"{secret.Name}/{key}"));
        var available = renderedSecrets.Concat(existingSecrets).ToHashSet();
        return GetReferences(chart).Where(reference => !available.Contains(reference.Key))
            .Select(reference => $"{reference.Pod} refers to the Secret key {reference.Key}, which does not exist");
    }

    /// <summary>Reports Secret keys that the values specify but no pod uses.</summary>
    private static IEnumerable<string> FindUnused(RenderedChart chart, IReadOnlyCollection<string> existingSecrets) =>
        existingSecrets.Except(GetReferences(chart).Select(reference => reference.Key)).Select(key => $"no pod uses {key}, which the values specify");

    private static IEnumerable<string> FindLeaked(RenderedChart chart) =>
        from secret in chart.OfKind("Secret")
        from entry in secret.Data
        from other in chart.Objects
        where other.Kind != "Secret"
        let text = other.Json.ToJsonString()
        where text.Contains(entry.Value, StringComparison.Ordinal)
            || text.Contains(Convert.ToBase64String(Encoding.UTF8.GetBytes(entry.Value)), StringComparison.Ordinal)
        select $"{other} exposes {entry.Key} of {secret}";

    /// <summary>Returns the Secret keys that environment variables and volumes refer to, as <c>secret/key</c>.</summary>
    private static IEnumerable<(PodTemplate Pod, string Key)> GetReferences(RenderedChart chart)
    {
        foreach (var pod in chart.Pods)
        {
            var variables = pod.Containers.SelectMany(container => container.Environment);
            foreach (var reference in variables.Select(variable => variable["valueFrom"]?["secretKeyRef"]).OfType<JsonNode>())
                yield return (pod, $"{reference.Text("name")}/{reference.Text("key")}");
            foreach (var secret in pod.Volumes.Select(volume => volume["secret"]).OfType<JsonNode>())
            {
                // A volume without a key list would mount all keys, including the administrator's plain-text key.
                // The placeholder matches no key, so such a volume is reported.
                var mountedKeys = secret["items"].Items().Select(item => item.Text("key")).DefaultIfEmpty("(all keys)");
                foreach (var key in mountedKeys)
                    yield return (pod, $"{secret.Text("secretName")}/{key}");
            }
        }
    }
}
