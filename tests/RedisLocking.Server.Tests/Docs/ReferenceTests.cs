using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Problems;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Docs;

/// <summary>Tests that docs/service/lock-service.md and docs/service/http-api.md match the service.</summary>
[Tier.Unit]
public sealed partial class ReferenceTests
{
    private static readonly string ServiceGuide = RepositoryRoot.Read("docs/service/lock-service.md");
    private static readonly string ApiReference = RepositoryRoot.Read("docs/service/http-api.md");

    [Fact]
    public void Every_scope_is_documented() =>
        ScopeRowRegex().Matches(ServiceGuide).Select(row => row.Groups["scope"].Value).ShouldBe(Scopes.All, ignoreOrder: true);

    [Fact]
    public void Every_service_setting_is_documented_with_its_default()
    {
        foreach (var options in (object[])[new ServiceOptions(), new AccessOptions()])
        {
            foreach (var setting in options.GetType().GetProperties())
            {
                var row = SettingRowRegex().Matches(ServiceGuide).Where(row => Regex.IsMatch(row.Groups["names"].Value, $"`Service:{setting.Name}[`:]"))
                    .ShouldHaveSingleItem($"Service:{setting.Name}");
                row.Groups["default"].Value.ShouldBe(FormatDefault(setting.GetValue(options)), setting.Name);
            }
        }
    }

    [Fact]
    public void Every_problem_type_is_documented()
    {
        var errors = ApiReference.Split("\n## Errors\n")[1].Split("\n## ")[0];
        var types = typeof(ProblemCodes)
            .GetFields(BindingFlags.Public | BindingFlags.Static)
            .Where(field => field.IsLiteral)
            .Select(field => (string)field.GetRawConstantValue()!)
            .ToList();

        types.Count.ShouldBeGreaterThan(10);
        types.Where(type => !errors.Contains($"`{type}`", StringComparison.Ordinal)).ShouldBeEmpty();
    }

    private static string FormatDefault(object? value) => value switch
    {
        TimeSpan time => time.ToString("c", CultureInfo.InvariantCulture),
        int number => number.ToString(CultureInfo.InvariantCulture),
        bool flag => flag ? "true" : "false",
        _ => "None",
    };

    [GeneratedRegex(@"^\| `(?<scope>[a-z-]+)` \|", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex ScopeRowRegex();

    [GeneratedRegex(@"^\| (?<names>`[A-Z][^|]+) \| (?<default>[^|]*?) \|", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex SettingRowRegex();
}
