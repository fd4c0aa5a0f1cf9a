using System.Text.Json.Nodes;

namespace RedisLocking.Matrix.Tests.Oracle;

/// <summary>Finds the entries of an OpenAPI document that are missing or different in a second document.</summary>
internal static class OpenApiLosses
{
    public static IEnumerable<string> Find(JsonNode? before, JsonNode? after, string path = "") => (before, after) switch
    {
        (JsonObject oldObject, JsonObject newObject) => FindInObject(oldObject, newObject, path),
        (JsonArray oldArray, JsonArray newArray) => FindInArray(oldArray, newArray, path),
        _ => JsonNode.DeepEquals(before, after) ? [] : [$"{path} was {before?.ToJsonString()}, and is {after?.ToJsonString()}"],
    };

    private static IEnumerable<string> FindInObject(JsonObject before, JsonObject after, string path)
    {
        foreach (var (name, oldValue) in before)
        {
            if (after.TryGetPropertyValue(name, out var newValue))
            {
                foreach (var loss in Find(oldValue, newValue, $"{path} {name}"))
                    yield return loss;
            }
            else
            {
                yield return $"{path} has lost {name}, and has {string.Join(", ", after.Select(property => property.Key))}";
            }
        }
    }

    // Items can move, so an item is lost only if no item of the new array contains all of its entries.
    private static IEnumerable<string> FindInArray(JsonArray before, JsonArray after, string path)
    {
        foreach (var oldItem in before)
        {
            var isLost = after.All(newItem => Find(oldItem, newItem).Any());
            if (isLost)
                yield return $"{path} has lost {oldItem?.ToJsonString()}";
        }
    }
}
