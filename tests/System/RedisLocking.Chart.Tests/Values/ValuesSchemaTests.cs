using System.Text.Json.Nodes;

namespace RedisLocking.Chart.Tests.Values;

/// <summary>Tests that values.schema.json rejects unknown properties and has no unused definitions.</summary>
public sealed class ValuesSchemaTests
{
    /// <summary>The objects that allow any property, because Kubernetes validates them or a parent chart passes them to all subcharts.</summary>
    private static readonly string[] UnrestrictedPaths =
    [
        "$.properties.global",
        "$.$defs.volume",
        .. new[] { "nodeAffinity", "podAffinity", "podAntiAffinity" }.Select(name => $"$.$defs.affinity.properties.{name}"),
        .. new[] { "secretKeyRef", "configMapKeyRef", "fieldRef", "resourceFieldRef" }.Select(
            name => $"$.$defs.environmentVariable.properties.valueFrom.properties.{name}"),
    ];

    private static readonly JsonObject Schema = JsonNode.Parse(File.ReadAllText(RepositoryFolder.InChart("values.schema.json")))!.AsObject();

    [Fact]
    public void Schema_objects_restrict_additional_properties() =>
        GetObjectSchemas(Schema, "$")
            .Where(entry => AllowsAnyProperty(entry.Schema))
            .Select(entry => entry.Path)
            .ShouldBe(UnrestrictedPaths, ignoreOrder: true);

    [Fact]
    public void Every_schema_definition_is_used()
    {
        var text = Schema.ToJsonString();
        Schema["$defs"]!.AsObject().Select(definition => definition.Key).Where(name => !text.Contains($"\"#/$defs/{name}\"", StringComparison.Ordinal))
            .ShouldBeEmpty();
    }

    private static bool AllowsAnyProperty(JsonObject schema) => schema["additionalProperties"]?.ToString() is null or "true";

    /// <summary>Returns every schema of the type <c>object</c> at or below a node, with its JSON path.</summary>
    private static IEnumerable<(string Path, JsonObject Schema)> GetObjectSchemas(JsonNode? node, string path)
    {
        if (node is JsonArray list)
            return list.SelectMany((item, index) => GetObjectSchemas(item, $"{path}[{index}]"));
        if (node is not JsonObject schema)
            return [];

        var descendants = schema.SelectMany(entry => GetObjectSchemas(entry.Value, $"{path}.{entry.Key}"));
        var describesObject = schema["type"]?.ToString() == "object";
        return describesObject ? descendants.Prepend((path, schema)) : descendants;
    }
}
