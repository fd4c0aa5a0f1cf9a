using RedisLocking.Scripting;

namespace RedisLocking.Tests.Scripting;

[Tier.Unit]
public sealed class ScriptFileTests
{
    private static readonly Dictionary<string, string> Files = new()
    {
        ["base"] = "local function f() end\n",
        ["left"] = "-- Needs    base\n",
        ["right"] = "-- Needs    base\n",
        ["main"] = "-- Needs    left,\n--          right, base\n-- A comment, with commas.\n",
        ["windows"] = "-- Needs    left,\r\n--          right\r\nreturn 1\r\n",
        ["step"] = "return 1\n",
        ["variant"] = "-- Overrides base\n",
        ["broken"] = "-- Needs    left, lost\n",
        ["hen"] = "-- Needs    egg\n",
        ["egg"] = "-- Needs    base, hen\n",
    };

    [Theory]
    [InlineData("main", "base left right main")]
    [InlineData("windows", "base left right windows")]
    [InlineData("step main", "step base left right main")]
    [InlineData("variant main", "base variant left right main")]
    [InlineData("left main", "base left right main")]
    public void Each_script_file_is_included_once_after_its_dependencies(string names, string joined) =>
        Resolve(names).ShouldBe(joined);

    [Theory]
    [InlineData("broken", "The Lua file lost is not embedded (broken -> lost).")]
    [InlineData("hen", "The Lua file hen needs itself (hen -> egg -> hen).")]
    [InlineData("left variant main", "The Lua file variant comes after left, which would not see its override (variant).")]
    public void Unresolvable_script_files_are_identified_in_the_error(string names, string message) =>
        Should.Throw<InvalidOperationException>(() => Resolve(names)).Message.ShouldBe(message);

    private static string Resolve(string names) => string.Join(' ', ScriptFile.Resolve(names.Split(' '), Files.GetValueOrDefault).Select(file => file.Name));
}
