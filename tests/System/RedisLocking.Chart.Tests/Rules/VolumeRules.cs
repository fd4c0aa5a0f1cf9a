using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Rules;

/// <summary>Checks that every mount has a volume, every volume is mounted, and referenced ConfigMaps exist.</summary>
internal static class VolumeRules
{
    public static IEnumerable<string> Find(RenderedChart chart)
    {
        foreach (var pod in chart.Pods)
        {
            var mountNames = pod.Containers.SelectMany(container => container.Mounts).Select(mount => mount.Text("name")!).ToList();
            foreach (var missing in mountNames.Except(pod.VolumeNames))
                yield return $"{pod} mounts the volume {missing}, which does not exist";
            foreach (var unused in pod.VolumeNames.Except(mountNames))
                yield return $"{pod} has the volume {unused}, which no container mounts";
            foreach (var duplicate in pod.VolumeNames.GroupBy(name => name).Where(group => group.Count() > 1))
                yield return $"{pod} has two volumes {duplicate.Key}";
            foreach (var map in pod.Volumes.Select(volume => volume["configMap"].Text("name")).OfType<string>())
            {
                if (chart.Find("ConfigMap", map) is null)
                    yield return $"{pod} mounts the ConfigMap {map}, which does not exist";
            }
        }
    }
}
