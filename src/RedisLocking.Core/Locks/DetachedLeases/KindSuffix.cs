using System.Globalization;

namespace RedisLocking.Core.Locks.DetachedLeases;

/// <summary>
/// The kinds of locks, as the end of a lease id marks them: one letter after the sequence, and none for a mutex. All C# code uses
/// this table. Scripts recognize the same letters in <c>Scripting/layout.lua</c>.
/// </summary>
internal static class KindSuffix
{
    public const string Mutex = "";
    public const string Election = "e";
    public const string Reader = "r";
    public const string Writer = "w";

    /// <summary>A reader that waits to become the writer. The sequence of the reader's id follows.</summary>
    public const string Upgrade = "u";

    // The number of permits follows.
    private const char SemaphoreLetter = 's';

    public static string Semaphore(int permits) => string.Create(CultureInfo.InvariantCulture, $"{SemaphoreLetter}{permits}");

    /// <summary>The number of permits of a semaphore. Null for other kinds.</summary>
    public static int? PermitsOf(string suffix) =>
        suffix.StartsWith(SemaphoreLetter) && int.TryParse(suffix.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out var permits)
        && permits is >= 1 and <= ILockProvider.MaxPermits ? permits : null;

    /// <summary>Whether a detached lease can have this suffix.</summary>
    public static bool IsValid(string suffix) => suffix is Mutex or Election or Reader or Writer || PermitsOf(suffix) is not null;

    /// <summary>The kind of lock that a lease id belongs to.</summary>
    public static LockType TypeOf(string leaseId) => LetterOf(leaseId) switch
    {
        Reader or Writer or Upgrade => LockType.ReadWrite,
        [SemaphoreLetter] => LockType.Semaphore,
        Election => LockType.Election,
        _ => LockType.Mutex,
    };

    /// <summary>The mode of a lease of a readers-writer lock. Null for other kinds.</summary>
    public static LockMode? ModeOf(string leaseId) => LetterOf(leaseId) switch
    {
        Reader => LockMode.Read,
        Writer or Upgrade => LockMode.Write,
        _ => null,
    };

    /// <summary>The number of permits that the holder of a lease id asked for. 1 for other kinds than a semaphore.</summary>
    public static int PermitsOfId(string leaseId) => PermitsOf(SuffixOf(leaseId).ToString()) ?? 1;

    private static ReadOnlySpan<char> LetterOf(string leaseId) => SuffixOf(leaseId) is { IsEmpty: false } suffix ? suffix[..1] : "";

    // What follows the digits of the sequence.
    private static ReadOnlySpan<char> SuffixOf(string leaseId)
    {
        var sequence = leaseId.AsSpan(leaseId.LastIndexOf('/') + 1);
        var letter = sequence.IndexOfAnyExceptInRange('0', '9');
        return letter < 0 ? "" : sequence[letter..];
    }
}
