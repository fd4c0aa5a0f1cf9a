using System.Text.Json.Nodes;

namespace RedisLocking.Chart.Tests.Rendering;

/// <summary>Provides extension methods that read optional JSON nodes.</summary>
internal static class JsonNodeExtensions
{
    public static IEnumerable<JsonNode> Items(this JsonNode? list) => list is null ? [] : list.AsArray().Select(item => item!);

    public static string? Text(this JsonNode? node, string name) => node?[name]?.ToString();
}
