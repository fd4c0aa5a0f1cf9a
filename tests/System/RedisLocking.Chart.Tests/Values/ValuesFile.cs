using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using YamlDotNet.Serialization;

namespace RedisLocking.Chart.Tests.Values;

/// <summary>Reads chart values by path, such as <c>redis.image.tag</c>.</summary>
internal static class ValuesFile
{
    private static readonly IDeserializer Yaml = new DeserializerBuilder().WithAttemptingUnquotedStringTypeDeserialization().Build();
    private static readonly ISerializer Json = new SerializerBuilder().JsonCompatible().Build();
    private static readonly JsonSerializerOptions UnescapedJson = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Gets the chart's default values as JSON, keyed by path.</summary>
    public static IReadOnlyDictionary<string, string> Defaults { get; } =
        GetLeaves(Read(File.ReadAllText(RepositoryFolder.InChart("values.yaml"))), "").ToDictionary(leaf => leaf.Path, leaf => leaf.Value);

    public static JsonObject Read(string yaml) =>
        Yaml.Deserialize<object?>(yaml) is { } values ? JsonNode.Parse(Json.Serialize(values))!.AsObject() : [];

    /// <summary>Determines whether the values contain a path.</summary>
    public static bool Contains(JsonObject values, string path) => FindParent(values, path)?.ContainsKey(GetLastSegment(path)) == true;

    /// <summary>Returns a copy of the values without the specified path.</summary>
    public static JsonObject Without(JsonObject values, string path)
    {
        var copy = values.DeepClone().AsObject();
        FindParent(copy, path)!.Remove(GetLastSegment(path));
        return copy;
    }

    private static string GetLastSegment(string path) => path[(path.LastIndexOf('.') + 1)..];

    /// <summary>Returns the object that contains a path, such as <c>redis.image</c> for <c>redis.image.tag</c>, or null if there is none.</summary>
    private static JsonObject? FindParent(JsonObject values, string path)
    {
        JsonObject? parent = values;
        foreach (var segment in path.Split('.')[..^1])
            parent = parent?[segment] as JsonObject;
        return parent;
    }

    private static IEnumerable<(string Path, string Value)> GetLeaves(JsonNode? node, string path)
    {
        if (node is JsonObject { Count: > 0 } map)
            return map.SelectMany(entry => GetLeaves(entry.Value, path.Length == 0 ? entry.Key : $"{path}.{entry.Key}"));

        return [(path, node?.ToJsonString(UnescapedJson) ?? "null")];
    }
}
