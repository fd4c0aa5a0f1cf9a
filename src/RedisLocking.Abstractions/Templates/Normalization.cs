using System.Globalization;
using System.Text;

namespace RedisLocking.Templates;

/// <summary>Applies Unicode normalization form C in time that is linear in the length of the value.</summary>
/// <remarks>
/// <see cref="string.Normalize(NormalizationForm)"/> sorts each run of combining marks in quadratic time, and can't be canceled. The values
/// come from clients, so a value with too many marks in long runs is left unchanged. Don't change the two limits below, because that would
/// change the lock names of such values.
/// </remarks>
internal static class Normalization
{
    // The limit of the Stream-Safe Text Format (Unicode Standard Annex #15), which is far above the needs of any language.
    private const int MaxShortRunLength = 30;

    // The 1,024 bytes of a lock name can't contain this many marks, so a value that fits in a name is always normalized.
    private const int MaxMarksInLongRuns = 2048;

    public static string Compose(string value)
    {
        var isTooExpensive = value.Length > MaxMarksInLongRuns && CountMarksInLongRuns(value) > MaxMarksInLongRuns;
        return isTooExpensive ? value : value.Normalize(NormalizationForm.FormC);
    }

    private static int CountMarksInLongRuns(string value)
    {
        var total = 0;
        var runLength = 0;
        for (var index = 0; index < value.Length; index++)
        {
            if (char.IsLowSurrogate(value[index]))
                continue;

            runLength = IsCombining(value, index) ? runLength + 1 : 0;
            // When a run becomes long, count all of its marks so far. After that, count each further mark.
            if (runLength == MaxShortRunLength + 1)
                total += runLength;
            else if (runLength > MaxShortRunLength)
                total++;
        }

        return total;
    }

    // An unassigned code point might be a mark in the operating system's version of Unicode.
    private static bool IsCombining(string value, int index) => CharUnicodeInfo.GetUnicodeCategory(value, index) switch
    {
        UnicodeCategory.NonSpacingMark or UnicodeCategory.SpacingCombiningMark or UnicodeCategory.OtherNotAssigned => true,

        // These two Kirat Rai vowel signs are classified as letters, but combine with each other.
        UnicodeCategory.OtherLetter => char.ConvertToUtf32(value, index) is 0x16D67 or 0x16D68,
        _ => false,
    };
}
