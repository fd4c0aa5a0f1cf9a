using System.Text;
using System.Text.Json.Nodes;

namespace RedisLocking.Chart.Tests.Rendering;

/// <summary>Represents a Kubernetes object in a rendered chart.</summary>
internal sealed record KubeObject(JsonObject Json)
{
    public string Kind => Json["kind"]!.GetValue<string>();

    public string Name => Json["metadata"]!["name"]!.GetValue<string>();

    public JsonNode? Spec => Json["spec"];

    public IReadOnlyDictionary<string, string> MetadataLabels => Labels.Read(Json["metadata"]!["labels"]);

    /// <summary>Gets the decoded data of a Secret or ConfigMap.</summary>
    public IReadOnlyDictionary<string, string> Data => Labels.Read(Json["data"]).ToDictionary(entry => entry.Key, entry => Decode(entry.Value));

    public override string ToString() => $"{Kind} {Name}";

    private string Decode(string value) => Kind == "Secret" ? Encoding.UTF8.GetString(Convert.FromBase64String(value)) : value;
}
