namespace RedisLocking.Cli.Output;

/// <summary>Makes text from other processes, such as an owner label or a schedule, safe to print on one line.</summary>
internal static class TerminalText
{
    /// <summary>Escapes the same characters as <see cref="LockName.ToString"/>. It converts them separately, because text can be longer than a name.</summary>
    public static string Escape(string text)
    {
        var isPrintableAscii = !text.AsSpan().ContainsAnyExceptInRange(' ', '~');
        return isPrintableAscii ? text : string.Concat(text.EnumerateRunes().Select(character => new LockName(character.ToString()).ToString()));
    }
}
