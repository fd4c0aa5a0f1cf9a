namespace RedisLocking.Benchmarks.Carts;

/// <summary>Chooses the products of random carts. Five hot products are spread evenly over the order in which locks are acquired.</summary>
internal static class Catalog
{
    // All IDs have four digits, so that their numeric order is also the order of the lock names.
    private const int FirstId = 1000;
    private const int Size = 2000;

    private static readonly int[] HotIds = [1200, 1600, 2000, 2400, 2800];

    public static IEnumerable<int> ProductIds => Enumerable.Range(FirstId, Size);

    /// <summary>Returns distinct products, which include one hot product with the probability <paramref name="hotShare"/>.</summary>
    public static int[] ChooseCart(int lines, double hotShare)
    {
        var productIds = new HashSet<int>();
        if (Random.Shared.NextDouble() < hotShare)
            productIds.Add(HotIds[Random.Shared.Next(HotIds.Length)]);
        while (productIds.Count < lines)
        {
            var productId = FirstId + Random.Shared.Next(Size);
            if (!HotIds.Contains(productId))
                productIds.Add(productId);
        }

        return [.. productIds];
    }
}
