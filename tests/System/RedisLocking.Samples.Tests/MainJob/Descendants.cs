using System.Globalization;

namespace RedisLocking.Samples.Tests;

/// <summary>Identifies a process. The start time distinguishes it from a later process with the same ID.</summary>
internal sealed record RunningProcess(int Id, int ParentId, string StartTime, string CommandLine);

/// <summary>Finds the descendants of a Linux process.</summary>
internal static class Descendants
{
    public static IReadOnlyList<RunningProcess> Find(int processId)
    {
        var all = Directory.EnumerateDirectories("/proc").Select(folder => Path.GetFileName(folder))
            .Where(name => int.TryParse(name, out _))
            .Select(name => Read(int.Parse(name, CultureInfo.InvariantCulture)))
            .OfType<RunningProcess>()
            .ToLookup(process => process.ParentId);
        return [.. Below(processId)];

        IEnumerable<RunningProcess> Below(int id) => all[id].SelectMany(child => Below(child.Id).Prepend(child));
    }

    public static bool IsRunning(RunningProcess process) => Read(process.Id) is { } now && now.StartTime == process.StartTime;

    private static RunningProcess? Read(int id)
    {
        try
        {
            // The format is "id (name) state parent …". The name can contain any character, including a closing parenthesis.
            var status = File.ReadAllText($"/proc/{id}/stat");
            var fields = status[(status.LastIndexOf(')') + 2)..].Split(' ');
            var isZombie = fields[0] == "Z";
            var commandLine = File.ReadAllText($"/proc/{id}/cmdline").Replace('\0', ' ');
            return isZombie ? null : new RunningProcess(id, int.Parse(fields[1], CultureInfo.InvariantCulture), fields[19], commandLine);
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
