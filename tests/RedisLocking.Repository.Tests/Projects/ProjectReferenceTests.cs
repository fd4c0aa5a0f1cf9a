namespace RedisLocking.Repository.Tests.Projects;

/// <summary>Checks the allowed project references. Adapters never reference the engine, so they work with Redis, in-memory, and mock providers alike.</summary>
[Tier.Unit]
public sealed class ProjectReferenceTests
{
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["RedisLocking.Abstractions"] = [],
        ["RedisLocking.Core"] = ["RedisLocking.Abstractions"],
        ["RedisLocking"] = ["RedisLocking.Core", "RedisLocking.Abstractions"],
        ["RedisLocking.InMemory"] = ["RedisLocking.Core", "RedisLocking.Abstractions"],
        ["RedisLocking.AspNetCore"] = ["RedisLocking.Core", "RedisLocking.Abstractions"],
        ["RedisLocking.MediatR"] = ["RedisLocking.Core", "RedisLocking.Abstractions"],
        ["RedisLocking.Fencing"] = ["RedisLocking.Abstractions"],
        ["RedisLocking.EntityFrameworkCore"] = ["RedisLocking.Fencing", "RedisLocking.Core", "RedisLocking.Abstractions"],
        ["RedisLocking.MongoDB"] = ["RedisLocking.Abstractions"],
        ["RedisLocking.Hosting"] = ["RedisLocking.Core", "RedisLocking.Abstractions"],
        ["RedisLocking.DistributedLock"] = ["RedisLocking.Core", "RedisLocking.Abstractions"],
        ["RedisLocking.RedLock"] = ["RedisLocking.Core", "RedisLocking.Abstractions"],
        ["RedisLocking.Testing"] = ["RedisLocking.InMemory", "RedisLocking.Core", "RedisLocking.Abstractions"],
        ["RedisLocking.Analyzers"] = [],
        ["RedisLocking.Analyzers.CodeFixes"] = ["RedisLocking.Analyzers"],
        ["RedisLocking.Optimistic"] = ["RedisLocking", "RedisLocking.Core", "RedisLocking.Abstractions"],
        ["RedisLocking.Server"] =
        [
            "RedisLocking", "RedisLocking.Optimistic", "RedisLocking.InMemory", "RedisLocking.AspNetCore", "RedisLocking.Core",
            "RedisLocking.Hosting", "RedisLocking.Abstractions",
        ],
        ["RedisLocking.Cli"] =
        [
            "RedisLocking", "RedisLocking.Hosting", "RedisLocking.Optimistic", "RedisLocking.InMemory", "RedisLocking.AspNetCore",
            "RedisLocking.Core", "RedisLocking.Abstractions",
        ],
    };

    public static TheoryData<string> Projects => [.. ProjectFile.ReadAll("src").Select(project => project.Path)];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Project_has_only_allowed_project_references(string path)
    {
        var project = ProjectFile.Read(path);

        Allowed.ShouldContainKey(project.Name, $"Add a row for {project.Name} to {nameof(ProjectReferenceTests)}.");
        project.GetReferencedProjects().Except(Allowed[project.Name]).ShouldBeEmpty();
    }

    // A linked file has separate static state, and its types differ from the original types.
    [Fact]
    public void Only_projects_that_cannot_reference_the_core_link_files() =>
        ProjectFile.ReadAll("src")
            .Where(project => project.GetItems("Compile").Any(file => file.Attribute("Include") is not null))
            .Select(project => project.Name)
            .ShouldBe(["RedisLocking.Analyzers"]);

    // Any additional dependency would also be added to every adapter.
    [Fact]
    public void Core_depends_on_no_package()
    {
        var core = ProjectFile.Read("src/RedisLocking.Core/RedisLocking.Core.csproj");

        core.GetReferencedPackages().ShouldBeEmpty();
        core.GetItems("FrameworkReference").ShouldBeEmpty();
    }
}
