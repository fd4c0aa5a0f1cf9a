using RedisLocking.Repository.Tests.Projects;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Lists the projects that produce packages.</summary>
internal static class PackedProjects
{
    public static IReadOnlyList<ProjectFile> All { get; } =
        [.. ProjectFile.ReadAll("src").Where(project => project.GetProperty("IsPackable") != "false")];
}
