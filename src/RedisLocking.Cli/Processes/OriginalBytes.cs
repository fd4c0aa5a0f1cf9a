using System.Text;

namespace RedisLocking.Cli.Processes;

/// <summary>
/// Gives the command its arguments and variables as redislock has got them. .NET turns bytes that are not UTF-8 into U+FFFD, so a file name
/// in Latin-1 would name another file. Linux keeps the originals.
/// </summary>
internal static class OriginalBytes
{
    /// <param name="arguments">They are the last words of redislock's own command line.</param>
    public static List<byte[]> OfArguments(IReadOnlyList<string> arguments)
    {
        var bytes = Encode(arguments);
        if (HasReplacement(arguments) && Read("/proc/self/cmdline") is { } own && own.Count >= arguments.Count)
        {
            for (var index = 1; index <= arguments.Count; index++)
            {
                if (HaveSameAscii(own[^index], bytes[^index]))
                    bytes[^index] = own[^index];
            }
        }

        return bytes;
    }

    /// <param name="variables">Each is <c>NAME=value</c>.</param>
    public static List<byte[]> OfVariables(IReadOnlyList<string> variables)
    {
        var bytes = Encode(variables);
        if (HasReplacement(variables) && Read("/proc/self/environ") is { } own)
        {
            for (var index = 0; index < bytes.Count; index++)
            {
                if (variables[index].Contains('\uFFFD', StringComparison.Ordinal) && own.Find(one => HaveSameAscii(one, bytes[index])) is { } original)
                    bytes[index] = original;
            }
        }

        return bytes;
    }

    public static List<byte[]> Encode(IReadOnlyList<string> texts) => [.. texts.Select(static text => Encoding.UTF8.GetBytes(text))];

    private static bool HasReplacement(IReadOnlyList<string> texts) => texts.Any(static text => text.Contains('\uFFFD', StringComparison.Ordinal));

    // Decoders differ in how many characters they make of invalid bytes.
    private static bool HaveSameAscii(byte[] one, byte[] other) => one.Where(Ascii.IsValid).SequenceEqual(other.Where(Ascii.IsValid));

    private static List<byte[]>? Read(string file)
    {
        if (!File.Exists(file))
            return null;

        // Each entry ends with a zero.
        var all = File.ReadAllBytes(file);
        List<byte[]> entries = [];
        for (int start = 0, end; (end = Array.IndexOf(all, (byte)0, start)) >= 0; start = end + 1)
            entries.Add(all[start..end]);
        return entries;
    }
}
