namespace RedisLocking.Repository.Tests.Parts;

[Tier.Unit]
public sealed class WorkflowTests
{
    [Fact]
    public void GitHub_workflow_has_a_job_for_each_part()
    {
        var owners = string.Join(", ", PartTable.Current.Parts.Append("Repository"));

        RepositoryFiles.Read(".github/workflows/ci.yml").ShouldContain($"part: [{owners}]", Case.Sensitive);
    }

    [Fact]
    public void GitHub_workflows_run_every_stage_of_the_full_run()
    {
        var stages = RepositoryFiles.Read("tests/Support/parts/needs.sh").Split("full_stages=(")[1].Split(')')[0].Split(' ');
        var workflows = string.Concat(RepositoryFiles.Find(".github/workflows", "*.yml").Select(RepositoryFiles.Read));

        workflows.ShouldContain($"stages=({string.Join(' ', stages.Except(["pods"]))})", Case.Sensitive);
        workflows.ShouldContain("run: tests/run.sh pods", Case.Sensitive);
    }
}
