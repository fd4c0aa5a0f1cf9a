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
        GetObjectSchemas(Schema, "$").Where(map => map.Schema["additionalProperties"] is null || map.Schema["additionalProperties"]!.ToString() == "true")
            .Select(map => map.Path).ShouldBe(UnrestrictedPaths, ignoreOrder: true);

    [Fact]
    public void Every_schema_definition_is_used()
    {
        var text = Schema.ToJsonString();
        Schema["$defs"]!.AsObject().Select(definition => definition.Key).Where(name => !text.Contains($"\"#/$defs/{name}\"", StringComparison.Ordinal))
            .ShouldBeEmpty();
    }

    private static IEnumerable<(string Path, JsonObject Schema)> GetObjectSchemas(JsonNode? node, string path) => node switch
    {
        JsonObject schema => (schema["type"]?.ToString() == "object" ? [(path, schema)] : Enumerable.Empty<(string, JsonObject)>())
            .Concat(schema.SelectMany(entry => GetObjectSchemas(entry.Value, $"{path}.{entry.Key}"))),
        JsonArray list => list.SelectMany((item, index) => GetObjectSchemas(item, $"{path}[{index}]")),
        _ => [],
    };
}
