using System.Text.Json.Nodes;

namespace RedisLocking.Matrix.Tests.Oracle;

/// <summary>Finds the entries of an OpenAPI document that are missing or different in a second document.</summary>
internal static class OpenApiLosses
{
    public static IEnumerable<string> Find(JsonNode? before, JsonNode? after, string place = "") => (before, after) switch
    {
        (JsonObject old, JsonObject now) => old.SelectMany(entry => now.TryGetPropertyValue(entry.Key, out var kept)
            ? Find(entry.Value, kept, $"{place} {entry.Key}")
            : [$"{place} has lost {entry.Key}, and has {string.Join(", ", now.Select(one => one.Key))}"]),
        (JsonArray old, JsonArray now) => old.Where(item => now.All(kept => Find(item, kept).Any())).Select(item => $"{place} has lost {item?.ToJsonString()}"),
        _ => JsonNode.DeepEquals(before, after) ? [] : [$"{place} was {before?.ToJsonString()}, and is {after?.ToJsonString()}"],
    };
}
