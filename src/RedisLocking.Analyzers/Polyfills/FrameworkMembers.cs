using System.Text;

namespace System;

/// <summary>Provides the members that both netstandard2.0 and the Polyfill package lack, for the files that are shared with the runtime libraries.</summary>
internal static class FrameworkMembers
{
    public static int IndexOfAnyInRange(this ReadOnlySpan<char> text, char lowest, char highest)
    {
        for (var index = 0; index < text.Length; index++)
        {
            if (text[index] >= lowest && text[index] <= highest)
                return index;
        }

        return -1;
    }

    // The overload in the Polyfill package isn't an extension method.
    public static StringBuilder Append(this StringBuilder text, IFormatProvider culture, FormattableString value) =>
        text.Append(value.ToString(culture));
}
