namespace RedisLocking.Hosting.Tests.Deployments;

/// <summary>Represents a version of the application, whose job is due when the minute modulo the divisor equals the remainder.</summary>
/// <param name="Divisor">The minutes between two occurrences.</param>
/// <param name="Remainder">The first minute.</param>
internal sealed record Release(int Divisor, int Remainder)
{
    public string Cron => $"{Remainder}-59/{Divisor} * * * *";

    public static Release CreateRandom(Random random) => new(Divisor: random.Next(3, 7), Remainder: random.Next(2));

    public bool IsDueAt(DateTimeOffset time) => time.Minute % Divisor == Remainder;
}
