using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using RedisLocking.Server.Dashboard;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests the WCAG 2.2 AA contrast ratios: 4.5 for text, and 3 for other visual elements.</summary>
[Tier.Unit]
public sealed partial class ContrastTests
{
    private const double MinTextContrast = 4.5;
    private const double MinShapeContrast = 3;

    private static readonly Dictionary<string, string[]> TextColors = new()
    {
        ["ink"] = ["page", "card", "hover", "badge"],
        ["quiet"] = ["page", "card", "hover"],
        ["link"] = ["page", "card", "hover"],
        ["busy"] = ["card", "hover"],
        ["danger"] = ["page", "card", "hover"],
        ["on-link"] = ["link"],
        ["on-danger"] = ["danger"],
        ["on-warning"] = ["warning"],
        ["on-alarm"] = ["alarm"],
    };

    private static readonly Dictionary<string, string[]> ShapeColors = new()
    {
        ["edge"] = ["page", "card", "hover"],
        ["good"] = ["page", "card", "hover", "badge"],
        ["busy"] = ["badge"],
    };

    private static readonly Dictionary<string, (string Light, string Dark)> Colors = ReadColors();

    public static TheoryData<string, string, double> Pairs => [.. CreateCases(TextColors, MinTextContrast), .. CreateCases(ShapeColors, MinShapeContrast)];

    [Theory]
    [MemberData(nameof(Pairs))]
    public void Colors_meet_the_minimum_contrast_in_light_and_dark_mode(string color, string background, double minContrast)
    {
        GetContrast(Colors[color].Light, Colors[background].Light).ShouldBeGreaterThanOrEqualTo(minContrast);
        GetContrast(Colors[color].Dark, Colors[background].Dark).ShouldBeGreaterThanOrEqualTo(minContrast);
    }

    [Fact]
    public void Contrast_of_black_on_white_is_21() => GetContrast("#000000", "#ffffff").ShouldBe(21, 0.001);

    private static IEnumerable<(string Color, string Background, double MinContrast)> CreateCases(Dictionary<string, string[]> pairs, double minContrast) =>
        pairs.SelectMany(pair => pair.Value.Select(background => (pair.Key, background, minContrast)));

    // The formulas and constants in this method and the next are the WCAG definitions of contrast ratio and relative luminance.
    private static double GetContrast(string first, string second)
    {
        var low = Math.Min(GetLuminance(first), GetLuminance(second));
        var high = Math.Max(GetLuminance(first), GetLuminance(second));
        return (high + 0.05) / (low + 0.05);
    }

    private static double GetLuminance(string color)
    {
        double GetLinearChannel(int offset)
        {
            var value = int.Parse(color.AsSpan(offset, 2), NumberStyles.HexNumber, CultureInfo.InvariantCulture) / 255.0;
            return value <= 0.04045 ? value / 12.92 : Math.Pow((value + 0.055) / 1.055, 2.4);
        }

        return (0.2126 * GetLinearChannel(1)) + (0.7152 * GetLinearChannel(3)) + (0.0722 * GetLinearChannel(5));
    }

    private static Dictionary<string, (string Light, string Dark)> ReadColors()
    {
        var sheet = Encoding.UTF8.GetString(DashboardAsset.ReadAll().Single(asset => asset.Name == "colors.css").Content.Span);
        return ColorDeclarationRegex().Matches(sheet)
            .ToDictionary(match => match.Groups["name"].Value, match => (match.Groups["light"].Value, match.Groups["dark"].Value));
    }

    [GeneratedRegex("--(?<name>[a-z-]+): light-dark\\((?<light>#[0-9a-f]{6}), (?<dark>#[0-9a-f]{6})\\)", RegexOptions.ExplicitCapture)]
    private static partial Regex ColorDeclarationRegex();
}
