using System.Text.Json.Nodes;

namespace RedisLocking.Chart.Tests.Rendering;

/// <summary>Represents the pod template of a workload, or a standalone pod.</summary>
internal sealed record PodTemplate(KubeObject Owner, IReadOnlyDictionary<string, string> Labels, JsonNode Spec)
{
    public IEnumerable<Container> Containers => Spec["containers"].Items().Select(json => new Container(this, json));

    public IEnumerable<JsonNode> Volumes => Spec["volumes"].Items();

    /// <summary>Gets the volume names, including the volume claim templates of a StatefulSet.</summary>
    public IEnumerable<string> VolumeNames =>
        Volumes.Select(volume => volume.Text("name")!)
            .Concat(Owner.Spec!["volumeClaimTemplates"].Items().Select(claim => claim["metadata"].Text("name")!));

    /// <summary>Gets the labels of each pod. A StatefulSet adds the pod's name as a label.</summary>
    public IEnumerable<IReadOnlyDictionary<string, string>> LabelsOfEachPod
    {
        get
        {
            if (Owner.Kind != "StatefulSet")
                return [Labels];

            var replicas = Owner.Spec!["replicas"]!.GetValue<int>();
            return Enumerable.Range(0, replicas)
                .Select(index => new Dictionary<string, string>(Labels) { ["statefulset.kubernetes.io/pod-name"] = $"{Owner.Name}-{index}" });
        }
    }

    /// <summary>Returns the pod template of an object, or null if the object is neither a workload nor a pod.</summary>
    public static PodTemplate? From(KubeObject owner)
    {
        var pod = owner.Kind switch
        {
            "Deployment" or "StatefulSet" => owner.Spec!["template"]!,
            "Pod" => owner.Json,
            _ => null,
        };
        return pod is null ? null : new PodTemplate(owner, Rendering.Labels.Read(pod["metadata"]!["labels"]), pod["spec"]!);
    }

    /// <summary>Determines whether a container opens a port, which is specified by its name or number.</summary>
    public bool HasPort(JsonNode port) => Containers.SelectMany(container => container.Ports)
        .Any(candidate => candidate.Text("name") == port.ToString() || candidate["containerPort"]!.ToString() == port.ToString());

    public override string ToString() => $"the pod of {Owner}";
}

/// <summary>Represents a container in a pod.</summary>
internal sealed record Container(PodTemplate Pod, JsonNode Json)
{
    public string Name => Json.Text("name")!;

    public IEnumerable<JsonNode> Ports => Json["ports"].Items();

    public IEnumerable<JsonNode> Environment => Json["env"].Items();

    public IEnumerable<JsonNode> Mounts => Json["volumeMounts"].Items();

    public string? GetVariable(string name) => Environment.SingleOrDefault(variable => variable.Text("name") == name).Text("value");

    public override string ToString() => $"{Name} in {Pod}";
}
