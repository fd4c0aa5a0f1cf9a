using System.Text;

namespace RedisLocking.Cli.Processes;

/// <summary>
/// Restores the original bytes of arguments and environment variables for the command. .NET replaces invalid UTF-8 with U+FFFD, so a Latin-1 file name
/// would refer to a different file. Linux provides the originals in <c>/proc</c>.
/// </summary>
internal static class OriginalBytes
{
    /// <summary>Returns the original bytes of the command's arguments.</summary>
    /// <param name="arguments">The arguments, which are the last arguments of redislock's command line.</param>
    public static List<byte[]> GetArguments(IReadOnlyList<string> arguments)
    {
        var bytes = Encode(arguments);
        if (!arguments.Any(HasReplacementCharacter))
            return bytes;

        var originals = ReadNullTerminatedEntries("/proc/self/cmdline");
        if (originals is null || originals.Count < arguments.Count)
            return bytes;

        for (var index = 1; index <= arguments.Count; index++)
        {
            if (HaveSameAscii(originals[^index], bytes[^index]))
                bytes[^index] = originals[^index];
        }

        return bytes;
    }

    /// <summary>Returns the original bytes of environment variables.</summary>
    /// <param name="variables">The variables, in the format <c>NAME=value</c>.</param>
    public static List<byte[]> GetVariables(IReadOnlyList<string> variables)
    {
        var bytes = Encode(variables);
        if (!variables.Any(HasReplacementCharacter))
            return bytes;

        var originals = ReadNullTerminatedEntries("/proc/self/environ");
        if (originals is null)
            return bytes;

        for (var index = 0; index < bytes.Count; index++)
        {
            if (!HasReplacementCharacter(variables[index]))
                continue;

            if (originals.Find(entry => HaveSameAscii(entry, bytes[index])) is { } original)
                bytes[index] = original;
        }

        return bytes;
    }

    public static List<byte[]> Encode(IReadOnlyList<string> values) => [.. values.Select(static text => Encoding.UTF8.GetBytes(text))];

    private static bool HasReplacementCharacter(string text) => text.Contains('\uFFFD', StringComparison.Ordinal);

    // Compare only the ASCII bytes, because decoders produce different numbers of replacement characters for invalid bytes.
    private static bool HaveSameAscii(byte[] left, byte[] right) => left.Where(Ascii.IsValid).SequenceEqual(right.Where(Ascii.IsValid));

    private static List<byte[]>? ReadNullTerminatedEntries(string file)
    {
        if (!File.Exists(file))
            return null;

        var content = File.ReadAllBytes(file);
        List<byte[]> entries = [];
        var start = 0;
        var end = Array.IndexOf(content, (byte)0);
        while (end >= 0)
        {
            entries.Add(content[start..end]);
            start = end + 1;
            end = Array.IndexOf(content, (byte)0, start);
        }

        return entries;
    }
}
