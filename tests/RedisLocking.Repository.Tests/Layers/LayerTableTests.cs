namespace RedisLocking.Repository.Tests.Layers;

[Tier.Unit]
public sealed class LayerTableTests
{
    private static readonly LayerTable Table = new(["Low"], ["Left", "Right"], [SourceFolders.Root]);

    [Fact]
    public void Use_of_a_lower_layer_is_allowed() =>
        FindViolations(("Low/A.cs", "class A;"), ("Left/B.cs", "class B { A? a; }"), ("C.cs", "class C { A? a; B? b; }"))
            .ShouldBeEmpty();

    [Fact]
    public void Use_of_a_higher_layer_is_reported_with_its_line() =>
        FindViolations(("Low/A.cs", "class A\n{\n  B? b;\n}"), ("Left/B.cs", "class B;"))
            .ShouldBe(["Low/A.cs:3: Low uses Left, which is above it"]);

    [Theory]
    [InlineData("class A { void M() { var b = B.All; } }")]
    [InlineData("class A { System.Collections.Generic.List<B> b = new(); }")]
    [InlineData("class A { object b = Middle.Made(); }")]
    public void Indirect_use_of_a_higher_layer_is_reported(string source) =>
        FindViolations(
                ("Low/A.cs", source),
                ("Left/B.cs", "class B { public static B[] All = []; } static class Middle { public static B Made() => new(); }"))
            .ShouldNotBeEmpty();

    [Fact]
    public void Use_of_another_folder_in_the_same_layer_is_allowed() =>
        FindViolations(("Left/B.cs", "class B;"), ("Right/C.cs", "class C { B? b; }")).ShouldBeEmpty();

    [Fact]
    public void Cycle_within_a_layer_is_reported_for_both_folders() =>
        FindViolations(("Left/B.cs", "class B { C? c; }"), ("Right/C.cs", "class C { B? b; }")).ShouldBe(
            ["Left/B.cs:1: Left uses Right, which uses Left as well", "Right/C.cs:1: Right uses Left, which uses Right as well"]);

    [Fact]
    public void Folder_without_a_layer_is_reported() =>
        FindViolations(("Helpers/A.cs", "class A;")).ShouldHaveSingleItem().ShouldStartWith("Helpers has no rank");

    [Fact]
    public void Types_with_the_same_name_are_distinguished() =>
        FindViolations(
                ("Low/A.cs", "namespace Low; class Terms; class A { Terms? terms; }"),
                ("Left/B.cs", "namespace Left; class Terms;"))
            .ShouldBeEmpty();

    private static IReadOnlyList<string> FindViolations(params (string Path, string Text)[] files) =>
        Table.FindViolations(new SourceFolders("MadeUp", files.ToDictionary(file => file.Path, file => file.Text)));
}
