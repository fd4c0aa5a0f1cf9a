namespace RedisLocking.Chart.Tests.Rendering;

/// <summary>Represents the objects of a rendered chart and their schema validation errors.</summary>
internal sealed record RenderedChart(IReadOnlyList<KubeObject> Objects, IReadOnlyList<string> SchemaErrors)
{
    /// <summary>Gets the pods of all workloads, and the standalone pod for <c>helm test</c>.</summary>
    public IEnumerable<PodTemplate> Pods => Objects.Select(PodTemplate.From).OfType<PodTemplate>();

    /// <summary>Gets the pods of the Deployments and StatefulSets.</summary>
    public IEnumerable<PodTemplate> WorkloadPods => Pods.Where(pod => pod.Owner.Kind != "Pod");

    public IEnumerable<KubeObject> OfKind(string kind) => Objects.Where(item => item.Kind == kind);

    public KubeObject? Find(string kind, string? name) => OfKind(kind).SingleOrDefault(item => item.Name == name);

    public KubeObject Get(string kind, string name) =>
        Find(kind, name) ?? throw new ShouldAssertException($"There is no {kind} {name}; there are {string.Join(", ", Objects)}.");

    public PodTemplate GetPod(string kind, string name) => PodTemplate.From(Get(kind, name))!;

    public IEnumerable<PodTemplate> SelectPods(IReadOnlyDictionary<string, string> selector) =>
        Pods.Where(pod => pod.LabelsOfEachPod.Any(labels => Labels.Match(selector, labels)));
}
