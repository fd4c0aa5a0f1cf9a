using System.Globalization;

namespace RedisLocking.Cli.Tests.Driving;

/// <summary>Inspects Linux processes by ID.</summary>
internal static class Pids
{
    /// <summary>Determines whether a process is running and isn't a zombie. A container's init process might never reap zombies.</summary>
    public static bool IsAlive(int id)
    {
        try
        {
            var stat = File.ReadAllText($"/proc/{id.ToString(CultureInfo.InvariantCulture)}/stat");

            // The file starts with "pid (name) state", and the name can contain parentheses. Z means zombie, and X means dead.
            var state = stat[stat.LastIndexOf(')') + 2];
            return state is not ('Z' or 'X');
        }
        catch (Exception exception) when (exception is FileNotFoundException or DirectoryNotFoundException or IOException)
        {
            return false;
        }
    }

    /// <summary>Returns the ID of a process's most recent child.</summary>
    public static int GetLastChild(int id)
    {
        var process = id.ToString(CultureInfo.InvariantCulture);
        var children = File.ReadAllText($"/proc/{process}/task/{process}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return Parse(children[^1]);
    }

    public static int Parse(string line) => int.Parse(line, CultureInfo.InvariantCulture);
}
