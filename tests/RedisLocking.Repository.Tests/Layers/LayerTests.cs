using RedisLocking.Repository.Tests.Parts;

namespace RedisLocking.Repository.Tests.Layers;

/// <summary>Checks the folders of each project against its layers in eng/parts.txt.</summary>
[Tier.System]
public sealed class LayerTests
{
    // Source generators don't run in these tests, so the files that depend on generated code don't compile.
    private static readonly string[] ProjectsWithGeneratedCode = ["RedisLocking.Cli", "RedisLocking.Server"];
    private static readonly string[] FilesWithGeneratedCode = ["Problems/ProblemJson.cs", "Commands/RawSql.cs", "Commits/WriteKind.cs"];

    public static TheoryData<string> Projects => [.. PartTable.Current.LayeredProjects];

    public static TheoryData<string> CompilableProjects => [.. PartTable.Current.LayeredProjects.Except(ProjectsWithGeneratedCode)];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Folders_do_not_use_a_higher_layer_or_form_a_cycle(string project)
    {
        var layers = new LayerTable(PartTable.Current.GetLayers(project));

        layers.FindViolations(ProductSources.Get(project)).ShouldBeEmpty();
    }

    // A compiler error would hide dependencies from the layer check.
    [Theory]
    [MemberData(nameof(CompilableProjects))]
    public void Project_compiles_without_errors_in_the_layer_check(string project)
    {
        var errors = ProductSources.Get(project).Errors;

        errors.Where(error => !FilesWithGeneratedCode.Any(file => error.StartsWith(file, StringComparison.Ordinal))).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("RedisLocking", "Mutexes", "Scripting")]
    [InlineData("RedisLocking.Analyzers", "Requests", "Templates")]
    [InlineData("RedisLocking.AspNetCore", "Requests", "Endpoints")]
    [InlineData("RedisLocking.Cli", "Commands", "Running")]
    [InlineData("RedisLocking.EntityFrameworkCore", "Interceptors", "Commands")]
    [InlineData("RedisLocking.MediatR", "DependencyInjection", "Requests")]
    [InlineData("RedisLocking.Optimistic", "Transactions", "Calls")]
    [InlineData("RedisLocking.Testing", "Leases", "Faults")]
    public void Layer_check_detects_a_known_dependency(string project, string folder, string usedFolder) =>
        ProductSources.Get(project).FindUses().ShouldContain(use => use.From == folder && use.To == usedFolder);
}
