namespace RedisLocking.Chart.Tests.Rendering;

/// <summary>Represents the objects of a rendered chart and their schema validation errors.</summary>
internal sealed record RenderedChart(IReadOnlyList<KubeObject> Objects, IReadOnlyList<string> SchemaErrors)
{
    /// <summary>Gets the pods of all workloads, and the standalone pod for <c>helm test</c>.</summary>
    public IEnumerable<PodTemplate> Pods => Objects.Select(PodTemplate.Of).OfType<PodTemplate>();

    public IEnumerable<KubeObject> Of(string kind) => Objects.Where(o => o.Kind == kind);

    public KubeObject? Find(string kind, string? name) => Of(kind).SingleOrDefault(o => o.Name == name);

    public KubeObject The(string kind, string name) =>
        Find(kind, name) ?? throw new ShouldAssertException($"There is no {kind} {name}; there are {string.Join(", ", Objects)}.");

    public PodTemplate PodOf(string kind, string name) => PodTemplate.Of(The(kind, name))!;

    public IEnumerable<PodTemplate> Selected(IReadOnlyDictionary<string, string> selector) =>
        Pods.Where(pod => pod.LabelsOfEachPod.Any(labels => Labels.Match(selector, labels)));
}
