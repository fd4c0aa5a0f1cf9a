using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Core.Migration;

/// <summary>
/// Turns the names of the old libraries, which may be any text, into names of locks. A valid name stays as it is. Any other becomes its
/// beginning, a mark and its hash. This is a part of the layout, because every process must find the same name.
/// </summary>
internal static class OldNames
{
    private const string Mark = "~redislocking-sha256:";
    private const int KeptLength = 64;

    // While both libraries lock together, the old one needs the text that the other servers pass to it.
    private static readonly ConditionalWeakTable<LockName, string> Originals = [];

    public static LockName ToLockName(string text)
    {
        // Also a text that looks hashed stays, because the released adapters lock it as it is. At worst, two names share a lock.
        var valid = ValidLength(text);
        if (valid > 0 && valid == text.Length && Encoding.UTF8.GetByteCount(text) <= LockName.MaxBytes)
            return new LockName(text);

        var beginning = text.AsSpan(0, Math.Min(text.Length, KeptLength));
        var name = new LockName(string.Concat(beginning[..ValidLength(beginning)], Mark, Hash(text)));
        Originals.Add(name, text);
        return name;
    }

    /// <summary>The text from which the name was made.</summary>
    public static string TextOf(LockName name) => Originals.TryGetValue(name, out var text) ? text : name.Value;

    /// <summary>The length up to the first unpaired surrogate.</summary>
    private static int ValidLength(ReadOnlySpan<char> text)
    {
        var length = text.IndexOfAnyInRange('\uD800', '\uDFFF');
        if (length < 0)
            return text.Length;
        while (Rune.DecodeFromUtf16(text[length..], out _, out var read) == OperationStatus.Done)
            length += read;
        return length;
    }

    // Of UTF-16, because UTF-8 would turn all unpaired surrogates into one character.
    private static string Hash(string text)
    {
        var bytes = new byte[text.Length * sizeof(char)];
        for (var index = 0; index < text.Length; index++)
            BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(index * sizeof(char)), text[index]);
        return Convert.ToHexStringLower(SHA256.HashData(bytes));
    }
}
