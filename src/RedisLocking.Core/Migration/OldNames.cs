using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Core.Migration;

/// <summary>
/// Converts the names of the old libraries, which can be any string, to lock names. A valid name is left unchanged. Any other name is replaced by
/// its prefix, a marker and its hash. This mapping is part of the stored format, because every process must derive the same name.
/// </summary>
internal static class OldNames
{
    private const string HashMarker = "~redislocking-sha256:";
    private const int MaxPrefixLength = 64;

    // With TogetherWith, the old library must receive the same string that other application instances pass to it.
    private static readonly ConditionalWeakTable<LockName, string> Originals = [];

    public static LockName ToLockName(string text)
    {
        // Leave a valid name unchanged even if it looks like a hashed name, because all versions must derive the same name from it.
        // At worst, two names map to the same lock.
        var isWellFormed = text.Length > 0 && GetValidLength(text) == text.Length;
        if (isWellFormed && Encoding.UTF8.GetByteCount(text) <= LockName.MaxBytes)
            return new LockName(text);

        var prefix = text.AsSpan(0, Math.Min(text.Length, MaxPrefixLength));
        var name = new LockName(string.Concat(prefix[..GetValidLength(prefix)], HashMarker, ComputeHash(text)));
        Originals.Add(name, text);
        return name;
    }

    /// <summary>Returns the string from which <see cref="ToLockName"/> created the name.</summary>
    public static string GetOriginalName(LockName name) => Originals.TryGetValue(name, out var text) ? text : name.Value;

    /// <summary>Returns the number of characters before the first unpaired surrogate, or the full length if there is none.</summary>
    private static int GetValidLength(ReadOnlySpan<char> text)
    {
        var length = text.IndexOfAnyInRange('\uD800', '\uDFFF');
        if (length < 0)
            return text.Length;
        while (Rune.DecodeFromUtf16(text[length..], out _, out var charsConsumed) == OperationStatus.Done)
            length += charsConsumed;
        return length;
    }

    // Hashes the UTF-16 code units, because UTF-8 encoding would map all unpaired surrogates to the same character.
    private static string ComputeHash(string text)
    {
        var bytes = new byte[text.Length * sizeof(char)];
        for (var index = 0; index < text.Length; index++)
            BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(index * sizeof(char)), text[index]);
        return Convert.ToHexStringLower(SHA256.HashData(bytes));
    }
}
