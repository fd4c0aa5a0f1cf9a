using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Scripting;

/// <summary>A Lua script, which is joined from an embedded <see cref="ScriptFile"/> and the files that it needs.</summary>
internal sealed class RedisScript
{
    private static readonly ConcurrentDictionary<string, RedisScript> All = new(StringComparer.Ordinal);

    // Each provider loads its scripts, and joining the files would be most of the time that it takes to create one.
    private static readonly ConcurrentDictionary<(TimeSpan? HoldOff, string Files), RedisScript> Loaded = new();

    // Dragonfly refuses undeclared keys unless a script begins with this line, and then runs nothing beside the script. Other servers
    // read a comment.
    private static readonly ScriptFile Flag = new("FLAG", "--!df flags=allow-undeclared-keys");

    private readonly List<ScriptFile> _files;

    // Kept for the same reason as the loaded scripts.
    private RedisScript? _unflagged;
    private RedisScript? _asDeleteIfEqual;

    private RedisScript(List<ScriptFile> files, RedisScript? flagged = null)
    {
        _files = flagged is null && files.Exists(file => file.TouchesUndeclaredKeys) ? [Flag, .. files] : files;
        Flagged = flagged;
        Name = files[^1].Name;
        ChecksMembership = files.Exists(file => file.Name == "Scripting/member.lua");
        Operation = Path.GetFileNameWithoutExtension(Name);
        Text = string.Join('\n', _files.Select(file => file.Text));
        Hash = Digest(Text);
        All[Convert.ToHexString(Hash).ToLowerInvariant()] = this;
    }

    /// <summary>The name of the file, such as <c>Mutexes/acquire.lua</c>.</summary>
    public string Name { get; }

    /// <summary>The name without folder and extension, for metrics.</summary>
    public string Operation { get; }

    /// <summary>Whether the script gives up a lock that is held.</summary>
    public bool IsRelease => Operation == "release";

    /// <summary>Whether the script takes a waiter out of a queue.</summary>
    public bool IsLeave => Operation == "leave";

    public string Text { get; }

    /// <summary>Whether the script must know on which server it runs, for a hold-off or a quorum.</summary>
    public bool ChecksMembership { get; }

    /// <summary>The SHA-1 under which Redis caches the script.</summary>
    public byte[] Hash { get; }

    /// <summary>The script to send if a server has refused an undeclared key of this one. Null unless this one is <see cref="Unflagged"/>.</summary>
    public RedisScript? Flagged { get; }

    /// <summary>Whether the script only deletes a lock whose value is the lease id, so that <see cref="NativeDelete"/> can replace it in that case.</summary>
    public bool IsDeleteIfEqual { get; private init; }

    /// <summary>The script with this hash, which the errors of Redis contain. Null if it is not one of ours.</summary>
    public static RedisScript? Find(string hash) => All.GetValueOrDefault(hash);

    /// <summary>A line of the text, starting at 1. Empty if it does not exist.</summary>
    public string Line(int number) => Text.Split('\n').ElementAtOrDefault(number - 1) ?? "";

    /// <summary>Where a line of the text comes from, such as <c>History/states.lua:47</c>. Null if it does not exist.</summary>
    public string? SourceOf(int line)
    {
        foreach (var (name, text) in _files)
        {
            var lines = text.AsSpan().Count('\n') + 1;
            if (line > 0 && line <= lines)
                return string.Create(CultureInfo.InvariantCulture, $"{name}:{line}");
            line -= lines;
        }

        return null;
    }

    /// <summary>
    /// This script without the flag for undeclared keys, for frequent calls that seldom touch one. A call that is refused such a key
    /// must leave nothing half done, because it is sent again as <see cref="Flagged"/>.
    /// </summary>
    public RedisScript Unflagged() => _unflagged ??= new([.. _files.Where(file => file != Flag)], flagged: this);

    /// <summary>This script with <see cref="IsDeleteIfEqual"/>.</summary>
    public RedisScript AsDeleteIfEqual() => _asDeleteIfEqual ??= new([.. _files.Where(file => file != Flag)], Flagged) { IsDeleteIfEqual = true };

    /// <summary>Whether a call of this script has failed only because it lacks the flag.</summary>
    [MemberNotNullWhen(true, nameof(Flagged))]
    public bool NeedsFlag(string error) => Flagged is not null && ServerErrors.IsUndeclaredKey(error);

    /// <summary>Loads a script of the engine. Its variants are files that come first: they override a function, or take a step of their own.</summary>
    public static RedisScript Load(string file, params ReadOnlySpan<string> variants) => LoadGranting(holdOff: null, file, variants);

    /// <summary>Loads a script of another assembly.</summary>
    public static RedisScript LoadFrom(Assembly assembly, string file) => new(Resolve(assembly, [file]));

    /// <summary>Loads a script that grants locks. With a hold-off, a server that was started, emptied or promoted grants nothing for this time.</summary>
    public static RedisScript LoadGranting(TimeSpan? holdOff, string file, params ReadOnlySpan<string> variants) =>
        Loaded.GetOrAdd((holdOff, string.Join(' ', [.. variants, file])), static wanted => Join(wanted.HoldOff, wanted.Files.Split(' ')));

    /// <summary>Loads a frequent script, with a short one for a single lock before it.</summary>
    /// <remarks>
    /// With a hold-off, each script first checks whether the server may grant locks, so the short script would save nothing. Without
    /// one, only a lease of a session or a waiter leads to an undeclared key.
    /// </remarks>
    public static RedisScript LoadWithSingle(TimeSpan? holdOff, string file, string single) =>
        holdOff is null ? Load(file, single).Unflagged() : LoadGranting(holdOff, file);

    private static RedisScript Join(TimeSpan? holdOff, string[] files) => holdOff is not { } longest
        ? new(Resolve(typeof(RedisScript).Assembly, files))
        : new([
            new ScriptFile("HOLD_OFF", string.Create(CultureInfo.InvariantCulture, $"local HOLD_OFF = {(long)longest.TotalMilliseconds}")),
            .. Resolve(typeof(RedisScript).Assembly, ["Scripting/heldoff.lua", .. files])]);

    private static List<ScriptFile> Resolve(Assembly assembly, ReadOnlySpan<string> files) => ScriptFile.Resolve(files, file =>
    {
        using var reader = assembly.GetManifestResourceStream(file) is { } stream ? new StreamReader(stream, Encoding.UTF8) : null;
        return reader?.ReadToEnd();
    });

    [SuppressMessage("Security", "CA5350", Justification = "Redis names cached scripts by their SHA-1.")]
    private static byte[] Digest(string text) => SHA1.HashData(Encoding.UTF8.GetBytes(text));
}
