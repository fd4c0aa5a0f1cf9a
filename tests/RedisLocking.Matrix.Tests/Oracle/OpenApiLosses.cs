using System.Text.Json.Nodes;

namespace RedisLocking.Matrix.Tests.Oracle;

/// <summary>Finds the entries of an OpenAPI document that are missing or different in a second document.</summary>
internal static class OpenApiLosses
{
    public static IEnumerable<string> Find(JsonNode? before, JsonNode? after, string path = "") => (before, after) switch
    {
        (JsonObject old, JsonObject now) => old.SelectMany(entry => now.TryGetPropertyValue(entry.Key, out var match)
            ? Find(entry.Value, match, $"{path} {entry.Key}")
            : [$"{path} has lost {entry.Key}, and has {string.Join(", ", now.Select(property => property.Key))}"]),
        (JsonArray old, JsonArray now) => old
            .Where(item => now.All(match => Find(item, match).Any()))
            .Select(item => $"{path} has lost {item?.ToJsonString()}"),
        _ => JsonNode.DeepEquals(before, after) ? [] : [$"{path} was {before?.ToJsonString()}, and is {after?.ToJsonString()}"],
    };
}
