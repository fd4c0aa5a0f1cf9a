namespace RedisLocking.Names;

/// <summary>Validates UTF-16 text.</summary>
internal static class Utf16
{
    /// <summary>Returns the index of the first unpaired surrogate, which UTF-8 cannot encode. Returns -1 if there is none.</summary>
    public static int IndexOfLoneSurrogate(ReadOnlySpan<char> text)
    {
        for (var index = 0; index < text.Length; index++)
        {
            var surrogateOffset = text[index..].IndexOfAnyInRange('\uD800', '\uDFFF');
            if (surrogateOffset < 0)
                return -1;

            index += surrogateOffset;
            var isPair = index + 1 < text.Length && char.IsSurrogatePair(text[index], text[index + 1]);
            if (!isPair)
                return index;
            // Skip the low surrogate of the pair.
            index++;
        }

        return -1;
    }
}
