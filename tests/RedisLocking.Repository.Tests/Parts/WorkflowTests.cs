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
}
