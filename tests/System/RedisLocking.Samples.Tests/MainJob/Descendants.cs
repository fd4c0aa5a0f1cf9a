using System.Globalization;

namespace RedisLocking.Samples.Tests;

/// <summary>Identifies a process. The start time distinguishes it from a later process with the same ID.</summary>
internal sealed record RunningProcess(int Id, int ParentId, string StartTime, string CommandLine);

/// <summary>Finds the descendants of a Linux process.</summary>
internal static class Descendants
{
    // The positions of fields in /proc/PID/stat, counted from the field that follows the process name.
    private const int StateField = 0;
    private const int ParentIdField = 1;
    private const int StartTimeField = 19;

    public static IReadOnlyList<RunningProcess> Find(int processId)
    {
        var byParent = Directory.EnumerateDirectories("/proc")
            .Select(folder => Path.GetFileName(folder))
            .Where(name => int.TryParse(name, out _))
            .Select(name => Read(int.Parse(name, CultureInfo.InvariantCulture)))
            .OfType<RunningProcess>()
            .ToLookup(process => process.ParentId);
        return [.. GetDescendants(processId)];

        IEnumerable<RunningProcess> GetDescendants(int id) => byParent[id].SelectMany(child => GetDescendants(child.Id).Prepend(child));
    }

    public static bool IsRunning(RunningProcess process) => Read(process.Id) is { } now && now.StartTime == process.StartTime;

    private static RunningProcess? Read(int id)
    {
        try
        {
            // The format is "id (name) state parent …". The name can contain any character, including a closing parenthesis.
            var status = File.ReadAllText($"/proc/{id}/stat");
            var fields = status[(status.LastIndexOf(')') + 2)..].Split(' ');
            var isZombie = fields[StateField] == "Z";
            var commandLine = File.ReadAllText($"/proc/{id}/cmdline").Replace('\0', ' ');
            if (isZombie)
                return null;

            var parentId = int.Parse(fields[ParentIdField], CultureInfo.InvariantCulture);
            return new RunningProcess(id, parentId, fields[StartTimeField], commandLine);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
